/**
 * Idempotency keys for the actions that have waited for the node. Two tabs can get the same action through the stash,
 * and a page can close between an action's commit and its answer. So each action saves a receipt in its own commit.
 */
import { Observable, startWith } from 'rxjs';
import { forget, save, type Agent, type Bowl, type Effect, type Effects, type Emission } from '../../base/agent.ts';
import { isPromise, isStream, listOf } from '../../base/effect-guards.ts';

/** Twice the events that wait in a tab by default (our choice). */
export const MAX_RECEIPTS = 2_000;

const RECEIPTS = '/~/tabs/receipt/';
/** A ring buffer of the receipts' ids. */
const SLOTS = '/~/tabs/slot/';
const NEXT_SLOT = '/~/tabs/next';

/** The data of a poke that takes effect once for its id. No peer can send an instance of a class. */
export class Once {
  readonly id: string;
  readonly data: unknown;
  /** Set for the action of another page, which may wake up and ask for the result. */
  readonly keepsReply: boolean;

  constructor(id: string, data: unknown, keepsReply: boolean) {
    this.id = id;
    this.data = data;
    this.keepsReply = keepsReply;
  }
}

export function withReceipts(agent: Agent): Agent {
  return {
    ...agent,
    onPoke(command, bowl) {
      const { mark, data: once } = command;
      if (!(once instanceof Once)) return agent.onPoke?.(command, bowl);
      const receipt = bowl.saved.get(RECEIPTS + once.id) as readonly [reply?: unknown] | undefined;
      if (receipt !== undefined) return { type: 'reply', value: receipt[0] };
      return withReceipt(agent.onPoke?.({ mark, data: once.data }, bowl), once, bowl);
    },
  };
}

function withReceipt(effects: Effects, once: Once, bowl: Bowl): Effects {
  const completed = (emission: Emission) => (now: Bowl) => {
    const given = listOf(typeof emission === 'function' ? emission(now) : emission);
    return [...given, ...receiptOf(once, given, now)];
  };
  if (isPromise(effects)) return effects.then(completed);
  if (!isStream(effects)) return completed(effects)(bowl);
  return new Observable<Emission>((emissions) => effects.subscribe(emissions)).pipe(startWith(completed(undefined)));
}

function receiptOf({ id, keepsReply }: Once, given: readonly Effect[], { saved }: Bowl): readonly Effect[] {
  const slot = Number(saved.get(NEXT_SLOT) ?? 0);
  const oldest = saved.get(`${SLOTS}${slot}`);
  const reply = given.find((effect) => effect.type === 'reply')?.value;
  // The calls of a handle resolve with an id, an address, a flag or nothing.
  const isKept = keepsReply && (typeof reply === 'string' || typeof reply === 'boolean');
  return [
    ...(typeof oldest === 'string' ? [forget(RECEIPTS + oldest)] : []),
    save(RECEIPTS + id, isKept ? [reply] : []),
    save(`${SLOTS}${slot}`, id),
    save(NEXT_SLOT, (slot + 1) % MAX_RECEIPTS),
  ];
}
