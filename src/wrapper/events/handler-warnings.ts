/**
 * Warns of the uses of `handlers` that share a call too often, or never. Each may also be what the app wants, so none
 * changes what is shared.
 */
import type { AgentEvent, Mark } from '../../base/agent.ts';
import { isPlain } from '../../marks/payload-cbor-encoder.ts';
import { metadataKeysOf, type Method } from '../replace-method.ts';
import { MAX_REPEATS } from './echo-guard.ts';
import { hasMethods } from './port.ts';

/** A handler that runs for a friend's event. */
export interface Delivery {
  readonly mark: Mark;
  readonly name: string;
  readonly method: Method;
  /** Whether the handler is a sending method, too. */
  readonly isShared: boolean;
}

interface Running extends Delivery {
  /** While the handler's promise is pending, a call may also come from elsewhere. */
  isPending: boolean;
  hasSentItsEvent: boolean;
}

export class HandlerWarnings {
  readonly #warn: (event: AgentEvent) => void;
  /** The newest delivery, until its handler has settled. */
  #running: Running | undefined;
  /** By event: how many deliveries in a row have sent that event again. */
  readonly #rounds = new Map<Mark, number>();

  constructor(warn: (event: AgentEvent) => void) {
    this.#warn = warn;
  }

  /** Nothing can observe a call of the original function, so this goes by the signs that somebody holds it. */
  review(object: object, name: string): void {
    const reason = bypassOf(object, name);
    if (reason !== undefined) this.#warn({ name: 'may-bypass', method: name, reason });
  }

  deliver({ mark, name, method, isShared }: Delivery, handle: () => unknown): unknown {
    const running: Running = { mark, name, method, isShared, isPending: false, hasSentItsEvent: false };
    this.#running = running;
    const end = (): void => {
      if (this.#running === running) this.#running = undefined;
      if (!running.hasSentItsEvent) this.#rounds.delete(running.mark);
    };
    try {
      const result = handle();
      running.isPending = result !== undefined && hasMethods(result, 'then');
      return running.isPending ? Promise.resolve(result).finally(end) : result;
    } finally {
      if (!running.isPending) end();
    }
  }

  /** The app calls the sending method `name`. */
  sent(mark: Mark, name: string): void {
    const running = this.#running;
    if (running === undefined) return;
    if (running.isShared && (!running.isPending || String(running.method).includes(`.${name}(`))) {
      const reason = `\`${running.name}\` runs at every node and calls \`${name}\`, which is shared too. So each node shares that call anew. Share only one of them, or let both call a method that is not shared.`;
      this.#warn({ name: 'nested-call', method: running.name, reason });
    } else if (mark === running.mark && !running.hasSentItsEvent) this.#sentAgain(running, name);
  }

  #sentAgain(running: Running, name: string): void {
    running.hasSentItsEvent = true;
    const rounds = (this.#rounds.get(running.mark) ?? 0) + 1;
    this.#rounds.set(running.mark, rounds);
    if (rounds !== MAX_REPEATS) return;
    const seen = running.isPending
      ? `\`${name}\` was called while \`${running.name}\` waited, for ${rounds} events \`${running.mark}\` in a row. Calls from elsewhere, such as requests, are fine. If the handler makes them, and`
      : `\`${running.name}\` has answered ${rounds} events \`${running.mark}\` in a row by calling \`${name}\`. If`;
    const reason = `${seen} a friend's handler does the same, that never ends. Share \`${running.name}\` alone or \`${name}\` alone, or answer with another event.`;
    this.#warn({ name: 'echo-loop', method: running.name, reason });
  }
}

function bypassOf(object: object, name: string): string | undefined {
  if (metadataKeysOf(Reflect.get(object, name) as Method).length > 0)
    return `\`${name}\` has decorators. A framework that took it before \`node.run\`, or takes it from the prototype, shares nothing. Share a method of a plain service that it calls, or call \`node.run\` before the framework registers its routes.`;
  const isField = !isPlain(object) && Object.hasOwn(object, name);
  if (!isField && !isBoundByItsClass(object, name)) return undefined;
  return `\`${name}\` is a field of its object, or is bound to it. A listener that got it before \`node.run\` shares nothing. Register \`(...given) => this.${name}(...given)\` instead.`;
}

function isBoundByItsClass(object: object, name: string): boolean {
  const prototype = Reflect.getPrototypeOf(object);
  if (prototype === null) return false;
  return String(prototype.constructor).includes(`this.${name}.bind(`) || isBoundByItsClass(prototype, name);
}
