/**
 * Own edits on their way to the log. Each is validated alone, and is a pending change at once, so that friends'
 * changes show beneath it. The drafts of one interval then leave as one change.
 */
import type { ChangeLog } from '../layer/change-log.ts';
import type { MayHold, ReplicaPort } from '../layer/replica.ts';
import type { LogCall } from '../../../base/unsaved.ts';
import { applyChange, changeText, stamped } from './changes.ts';
import { coalesce } from './coalesce.ts';
import { applyInverting, type Inverse } from './inverse.ts';
import type { DefaultsLine, LocalTree } from './local-tree.ts';
import { callsOf } from './parts-with-files.ts';
import type { StateSchemas } from './state-schemas.ts';
import type { StateChange } from './tree-follower.ts';
import { Rank } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

/** Drafts with this much text do not wait for the end of their interval (our choice). */
const MAX_HELD_LENGTH = 65_536;

interface Draft {
  readonly change: StateChange;
  readonly calls: readonly LogCall[];
  readonly steps: readonly Step[];
  readonly starts: readonly Step[];
  readonly defaults: DefaultsLine | undefined;
  readonly inverses: Inverse[];
}

interface Parts {
  readonly log: ChangeLog<StateChange>;
  readonly local: LocalTree;
  readonly schemas: StateSchemas;
  readonly version: number;
  readonly port: ReplicaPort;
  /** Reports a change that the log has refused. */
  readonly refuse: (error: Error) => void;
}

export class Drafts {
  readonly #parts: Parts;
  /** The last pending changes of the log, in order. */
  #held: Draft[] = [];
  #length = 0;
  #mayJoin = true;
  #isTyping = true;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get count(): number {
    return this.#held.length;
  }

  isDue(mayHold: MayHold): boolean {
    const mayWait = mayHold === 'typing' ? this.#isTyping : mayHold;
    return this.count > 0 && (!mayWait || this.#length >= MAX_HELD_LENGTH);
  }

  /**
   * @param starts create counters. They are logged as defaults, so two devices that fill in one count it once
   * @returns the inverses of the steps
   * @throws Invalid, or HearsayError `HEARSAY_OVERLOADED`
   */
  add(steps: readonly Step[], starts: readonly Step[] = []): Inverse[] {
    const { log, port } = this.#parts;
    port.expectRoom();
    const draft = this.#draft(port.newId(), steps, starts);
    log.propose(draft.change);
    this.#held.push(draft);
    this.#isTyping &&= steps.every(([verb]) => verb === 'type' || verb === 'cut');
    this.#length += draft.change.text.length;
    return draft.inverses;
  }

  /** An event has named this change, so it must reach the log as it is. */
  reported(change: StateChange): void {
    if (this.#held.some((draft) => draft.change === change)) this.#mayJoin = false;
  }

  /** A change that was sent will not apply, and nor will the defaults that it may have carried. */
  dropped(id: string): void {
    const { log, local, port } = this.#parts;
    log.withdraw({ id });
    local.loggedDefaults = '';
    port.write('defaults', '');
  }

  /**
   * The drafts as one change, under the id that {@link send} gives to it, or to the first of several.
   * @param tree has had the drafts, and does not move
   */
  asOne(tree: Tree): readonly LogCall[] {
    const { port, version } = this.#parts;
    const [first] = this.#held;
    if (first === undefined) return [];
    const { steps, starts } = stepsOf(this.#held, tree);
    const defaults = this.#held.find((draft) => draft.defaults)?.defaults;
    const text = stamped(firstLine(defaults, starts) + changeText(Rank.edit, steps), version);
    return callsOf({ id: first.change.id, text }, port.maxTextBytes, tree);
  }

  /** Moves the tree, if there are several. */
  send(): void {
    const [first, second] = this.#held;
    const joined = first && second && this.#joined(first.change.id);
    const drafts = joined ? [joined] : this.#held;
    this.#parts.port.releasing(drafts.flatMap(({ calls }) => calls));
    for (const draft of drafts) this.#send(draft);
    this.#held = [];
    this.#length = 0;
    this.#mayJoin = true;
    this.#isTyping = true;
  }

  #draft(id: string, steps: readonly Step[], starts: readonly Step[]): Draft {
    const { log, local, schemas, version, port } = this.#parts;
    const [{ tree, defaults }, inverses] = [local.forChange(log.tip), [] as Inverse[]];
    const edit = changeText(Rank.edit, steps);
    if (starts.length > 0) applyChange(tree, schemas, changeText(Rank.default, starts));
    applyChange(tree, schemas, edit, (step) => applyInverting(tree, step, inverses));
    const change = { id, text: stamped(firstLine(defaults, starts) + edit, version) };
    const calls = callsOf(change, port.maxTextBytes, tree);
    local.loggedDefaults = defaults?.key ?? local.loggedDefaults;
    return { change, calls, steps, starts, defaults, inverses };
  }

  /** Replaces the drafts in the log by one, unless that would be invalid. */
  #joined(id: string): Draft | undefined {
    const [{ log, local }, held] = [this.#parts, this.#held];
    const { steps, starts } = stepsOf(held, local.at(log.tip));
    if (!this.#mayJoin) return undefined;
    for (const { change } of held) log.withdraw(change);
    if (held.some(({ defaults }) => defaults)) local.loggedDefaults = '';
    try {
      local.at(log.tip);
      const draft = this.#draft(id, steps, starts);
      log.propose(draft.change);
      return { ...draft, inverses: held.flatMap(({ inverses }) => inverses) };
    } catch {
      for (const { change } of held) log.propose(change);
      return undefined;
    }
  }

  #send({ change, calls, defaults, inverses }: Draft): void {
    const { log, local, port, refuse } = this.#parts;
    port.send(calls, (error) => {
      if (error === undefined) {
        if (defaults !== undefined && local.loggedDefaults !== '') port.write('defaults', defaults.key);
        return;
      }
      log.withdraw(change);
      local.loggedDefaults = undefined;
      // Other inverses see by themselves that their step is gone.
      for (const one of inverses) if (one.verb === 'add') one.amount = 0;
      refuse(error);
    });
  }
}

function stepsOf(drafts: readonly Draft[], tree: Tree): Pick<Draft, 'steps' | 'starts'> {
  const steps = drafts.flatMap((draft) => draft.steps);
  return { steps: coalesce(tree, steps), starts: drafts.flatMap((draft) => draft.starts) };
}

function firstLine(defaults: DefaultsLine | undefined, starts: readonly Step[]): string {
  if (defaults === undefined && starts.length === 0) return '';
  const steps = defaults === undefined ? [] : (JSON.parse(defaults.text) as [1, Rank, Step[]])[2];
  return `${changeText(Rank.default, [...steps, ...starts])}\n`;
}
