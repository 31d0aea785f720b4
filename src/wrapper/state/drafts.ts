/**
 * Own edits on their way to the log. Each is validated alone, and is a pending change at once, so that friends'
 * changes show beneath it. The drafts of one interval then leave as one change.
 */
import type { ChangeLog } from '../layer/change-log.ts';
import type { LogCall, ReplicaPort } from '../layer/replica.ts';
import { applyChange, changeText, stamped } from './changes.ts';
import { coalesce } from './coalesce.ts';
import { applyInverting, type Inverse } from './inverse.ts';
import type { DefaultsLine, LocalTree } from './local-tree.ts';
import { callsOf } from './parts-with-files.ts';
import type { StateSchemas } from './state-schemas.ts';
import type { StateChange } from './tree-follower.ts';
import { Rank } from './tree-node.ts';
import type { Step } from './tree.ts';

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

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get count(): number {
    return this.#held.length;
  }

  get isFull(): boolean {
    return this.#length >= MAX_HELD_LENGTH;
  }

  /**
   * @param starts create counters. They are logged as defaults, so two devices that fill in one count it once
   * @returns the inverses of the steps
   * @throws Invalid, or HearsayError `HEARSAY_OVERLOADED`
   */
  add(steps: readonly Step[], starts: readonly Step[] = []): Inverse[] {
    const { log, port } = this.#parts;
    port.expectRoom();
    const draft = this.#draft(steps, starts);
    log.propose(draft.change);
    this.#held.push(draft);
    this.#length += draft.change.text.length;
    return draft.inverses;
  }

  /** An event has named this change, so it must reach the log as it is. */
  reported(change: StateChange): void {
    if (this.#held.some((draft) => draft.change === change)) this.#mayJoin = false;
  }

  /** Moves the tree, if there are several. */
  send(): void {
    const joined = this.#held.length > 1 ? this.#joined() : undefined;
    for (const draft of joined ? [joined] : this.#held) this.#send(draft);
    [this.#held, this.#length, this.#mayJoin] = [[], 0, true];
  }

  #draft(steps: readonly Step[], starts: readonly Step[]): Draft {
    const { log, local, schemas, version, port } = this.#parts;
    const [{ tree, defaults }, inverses] = [local.forChange(log.tip), [] as Inverse[]];
    const edit = changeText(Rank.edit, steps);
    if (starts.length > 0) applyChange(tree, schemas, changeText(Rank.default, starts));
    applyChange(tree, schemas, edit, (step) => applyInverting(tree, step, inverses));
    const change = { id: port.newId(), text: stamped(firstLine(defaults, starts) + edit, version) };
    const calls = callsOf(change, port.maxTextBytes, tree);
    local.loggedDefaults = defaults?.key ?? local.loggedDefaults;
    return { change, calls, steps, starts, defaults, inverses };
  }

  /** Replaces the drafts in the log by one, unless that would be invalid. */
  #joined(): Draft | undefined {
    const [{ log, local }, held] = [this.#parts, this.#held];
    const steps = coalesce(
      local.at(log.tip),
      held.flatMap((draft) => draft.steps),
    );
    if (!this.#mayJoin) return undefined;
    for (const { change } of held) log.withdraw(change);
    if (held.some(({ defaults }) => defaults)) local.loggedDefaults = '';
    try {
      local.at(log.tip);
      const draft = this.#draft(
        steps,
        held.flatMap(({ starts }) => starts),
      );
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
      if (error === undefined) return defaults && port.write('defaults', defaults.key);
      log.withdraw(change);
      local.loggedDefaults = undefined;
      // Other inverses see by themselves that their step is gone.
      for (const one of inverses) if (one.verb === 'add') one.amount = 0;
      refuse(error);
    });
  }
}

function firstLine(defaults: DefaultsLine | undefined, starts: readonly Step[]): string {
  if (defaults === undefined && starts.length === 0) return '';
  const steps = defaults === undefined ? [] : (JSON.parse(defaults.text) as [1, Rank, Step[]])[2];
  return `${changeText(Rank.default, [...steps, ...starts])}\n`;
}
