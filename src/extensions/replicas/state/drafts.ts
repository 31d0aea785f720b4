/**
 * Own edits on their way to the log. Each is validated alone, and is a pending change at once, so that friends'
 * changes show beneath it. The drafts of one interval then leave as one change.
 */
import type { ChangeLog } from '../layer/change-log.ts';
import type { MayHold, ReplicaPort } from '../layer/replica.ts';
import type { LogCall } from '../../../base/unsaved.ts';
import { Invalid, need } from '../layer/values.ts';
import { applyChange, changeText, stamped } from './changes.ts';
import { coalesce } from './coalesce.ts';
import { byRank, withCreations, withoutCreations, type Edit } from './creations.ts';
import { applyInverting, type Inverse } from './inverse.ts';
import type { DefaultsLine, LocalTree } from './local-tree.ts';
import { callsOf } from './parts-with-files.ts';
import type { StateSchemas } from './state-schemas.ts';
import type { StateChange } from './tree-follower.ts';
import { Rank } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

/** Drafts with this much text do not wait for the end of their interval (our choice). */
const MAX_HELD_LENGTH = 65_536;

/** What a change has: defaults, the starts of counters, and an edit. */
interface Content extends Edit {
  readonly starts: readonly Step[];
  readonly defaults: DefaultsLine | undefined;
}

interface Draft extends Content {
  readonly change: StateChange;
  readonly calls: readonly LogCall[];
  readonly inverses: Inverse[];
}

/** The lines of a change by rank, each of which may be empty. */
type Lines = readonly [defaults: string, created: string, edited: string];

interface Parts {
  readonly log: ChangeLog<StateChange>;
  readonly local: LocalTree;
  readonly schemas: StateSchemas;
  readonly counters: readonly (readonly string[])[];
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
   * @param hidden as for `withCreations`. Absent for steps that are meant to overwrite
   * @returns the inverses of the steps
   * @throws Invalid, or HearsayError `HEARSAY_OVERLOADED`
   */
  add(steps: readonly Step[], starts: readonly Step[] = [], hidden?: ReadonlySet<string>): Inverse[] {
    const { log, local, counters, port } = this.#parts;
    port.expectRoom();
    const { tree, defaults } = local.forChange(log.tip);
    if (starts.length > 0) applyChange(tree, this.#parts.schemas, changeText(Rank.default, starts));
    const edit = hidden ? withCreations(tree, steps, counters, hidden) : withoutCreations(steps);
    const content = { ...edit, starts, defaults };
    const drafts = edit.creations.size > 0 ? this.#creating(tree, content, steps) : [this.#draft(tree, content)];
    local.loggedDefaults = defaults?.key ?? local.loggedDefaults;
    for (const draft of drafts) {
      log.propose(draft.change);
      this.#held.push(draft);
      this.#length += draft.change.text.length;
    }
    this.#isTyping &&= steps.every(([verb]) => verb === 'type' || verb === 'cut');
    return drafts.at(-1)?.inverses ?? [];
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
   * The drafts as one change if they fit, under the id that {@link send} gives to it, or to the first of several.
   * @param tree has had the drafts, and does not move
   */
  asOne(tree: Tree): readonly LogCall[] {
    const { port, version } = this.#parts;
    const [first] = this.#held;
    if (first === undefined) return [];
    const lines = linesOf(tree, contentOf(this.#held, tree));
    if (!fitsOneChange(lines)) return this.#held.flatMap(({ calls }) => calls);
    return callsOf({ id: first.change.id, text: textOf(lines, version) }, port.maxTextBytes, tree);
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

  /** @param plain serve in their place if a schema accepts the creations only together with the other steps */
  #creating(tree: Tree, content: Content, plain: readonly Step[]): Draft[] {
    const mark = tree.journal.length;
    try {
      const hasDefaults = content.defaults !== undefined || content.starts.length > 0;
      if (!hasDefaults || fitsOneChange(linesOf(tree, content))) return [this.#draft(tree, content)];
      const defaults = this.#draft(tree, { ...content, ...withoutCreations([]) });
      return [defaults, this.#draft(tree, { ...content, starts: [], defaults: undefined })];
    } catch (error) {
      if (!(error instanceof Invalid)) throw error;
      tree.undo(mark);
      return [this.#draft(tree, { ...content, ...withoutCreations(plain) })];
    }
  }

  /** @param tree has had the defaults and the starts */
  #draft(tree: Tree, content: Content, id = this.#parts.port.newId()): Draft {
    const { schemas, version, port } = this.#parts;
    const inverses: Inverse[] = [];
    const lines = linesOf(tree, content);
    for (const line of lines.slice(1))
      if (line !== '') applyChange(tree, schemas, line, (step) => applyInverting(tree, step, inverses));
    const change = { id, text: textOf(lines, version) };
    return { ...content, change, calls: callsOf(change, port.maxTextBytes, tree), inverses };
  }

  /** Replaces the drafts in the log by one, unless that would be invalid. */
  #joined(id: string): Draft | undefined {
    const [{ log, local, schemas }, held] = [this.#parts, this.#held];
    const content = contentOf(held, local.at(log.tip));
    if (!this.#mayJoin) return undefined;
    const { loggedDefaults } = local;
    for (const { change } of held) log.withdraw(change);
    if (content.defaults !== undefined) local.loggedDefaults = '';
    try {
      local.at(log.tip);
      const { tree, defaults } = local.forChange(log.tip);
      need(fitsOneChange(linesOf(tree, { ...content, defaults })), 'A change has at most two lines.');
      if (content.starts.length > 0) applyChange(tree, schemas, changeText(Rank.default, content.starts));
      const draft = this.#draft(tree, { ...content, defaults }, id);
      local.loggedDefaults = defaults?.key ?? loggedDefaults;
      log.propose(draft.change);
      return { ...draft, inverses: held.flatMap(({ inverses }) => inverses) };
    } catch {
      local.loggedDefaults = loggedDefaults;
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

/** @param tree has had the drafts */
function contentOf(drafts: readonly Draft[], tree: Tree): Content {
  const steps = drafts.flatMap((draft) => draft.steps);
  return {
    steps: coalesce(tree, steps),
    creations: new Map(drafts.flatMap(({ creations }) => [...creations])),
    starts: drafts.flatMap(({ starts }) => starts),
    defaults: drafts.find(({ defaults }) => defaults)?.defaults,
  };
}

function linesOf(tree: Tree, content: Content): Lines {
  const { defaults, starts } = content;
  const { created, edited } = byRank(tree, content);
  const first = defaults === undefined ? [] : (JSON.parse(defaults.text) as [1, Rank, Step[]])[2];
  const lineOf = (rank: Rank, steps: readonly Step[]): string => (steps.length === 0 ? '' : changeText(rank, steps));
  return [lineOf(Rank.default, [...first, ...starts]), lineOf(Rank.adopted, created), lineOf(Rank.edit, edited)];
}

function fitsOneChange(lines: Lines): boolean {
  return lines.includes('');
}

function textOf(lines: Lines, version: number): string {
  return stamped(lines.filter((line) => line !== '').join('\n'), version);
}
