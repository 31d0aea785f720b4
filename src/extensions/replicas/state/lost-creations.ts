/**
 * The log lets the first of two creations win. Where the second should not have lost, its author mends that by an edit:
 * real data replace a friend's samples, and a record whose counted id is taken gets another.
 */
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { pathTo, type ChangeLog, type Entry } from '../layer/change-log.ts';
import type { ReplicaPort } from '../layer/replica.ts';
import { encode } from '../layer/values.ts';
import { isOpen, part, type Collision } from './map-collisions.ts';
import type { Versions } from './migrations.ts';
import type { StateChange } from './tree-follower.ts';
import { hasOnlySamples, isAlive, isRemovedSample, pathOf } from './tree-node.ts';
import type { Note, Step, Tree } from './tree.ts';
import { VersionReplay, type LoggedChange } from './version-replay.ts';

/** The collisions that are remembered as looked at. A start meets only those since its checkpoint (our choice). */
const MAX_JUDGED = 1_024;
const RENUMBERED = "A friend's record had this id first, so yours has the id in `value` now.";

interface Parts {
  readonly log: ChangeLog<StateChange>;
  readonly port: ReplicaPort;
  readonly versions: Versions;
  /** The logged changes. */
  readonly logged: () => readonly LoggedChange[];
  /** Tells the app of a creation that stays lost. */
  readonly handBack: (collision: Collision) => void;
}

export class LostCreations {
  readonly #parts: Parts;
  /** By address: the own values that have given way to samples. */
  readonly #toSamples = new Map<string, unknown>();
  readonly #collisions = new Map<string, Collision>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  get isDue(): boolean {
    return this.#toSamples.size + this.#collisions.size > 0;
  }

  /** Takes a note of an own change. @returns false if it is for the app */
  note(change: string, note: Note): boolean {
    if (note.reason === 'sample') this.#toSamples.set(note.address, note.value);
    else if (note.reason.startsWith('taken')) this.#collisions.set(`${change} ${note.address}`, { change, note });
    else return false;
    return true;
  }

  /**
   * @param tree at the tip of the log
   * @param shown the entry that the store showed before these losses
   * @param edit shares steps, or throws
   */
  mend(tree: Tree, shown: Entry<StateChange>, edit: (steps: readonly Step[]) => void): void {
    const { port, versions, handBack } = this.#parts;
    const samples = [...this.#toSamples].flatMap(([address, value]) => replacementOf(tree, address, value));
    const collisions = this.#takeCollisions(tree);
    this.#toSamples.clear();
    const seen = new Set(pathTo(shown, () => false).rest.flatMap(({ change }) => change?.id ?? []));
    const {
      steps = [],
      renumberings = [],
      equal = [],
    } = collisions.length === 0
      ? {}
      : part({ tree, replay: this.#replay(), version: versions.current, seen }, collisions);
    const paths = renumberings.map(({ node }) => pathOf(node).join('.'));
    const kept = new Set(equal);
    try {
      if (samples.length + steps.length > 0) edit([...samples, ...steps]);
      for (const [at, { node, id, newId }] of renumberings.entries()) {
        kept.add(node.address);
        port.report({
          name: 'duplicate-id',
          reason: 'renumbered',
          path: paths[at] ?? '',
          previous: id,
          value: newId,
          detail: RENUMBERED,
        });
      }
    } finally {
      for (const collision of collisions) if (!kept.has(collision.note.address)) handBack(collision);
    }
  }

  /** Each is judged once, since its author's later edits are meant for the record that stays. */
  #takeCollisions(tree: Tree): Collision[] {
    const { port } = this.#parts;
    const judged = new Set(port.read('collisions') as string[] | undefined);
    // In a tab without the node, the tab that has it does this.
    const all = [...this.#collisions].filter(([key]) => port.hasLog && !judged.has(key));
    this.#collisions.clear();
    for (const [key] of all) keepNewest(judged.add(key), MAX_JUDGED);
    if (all.length > 0) port.writeTelling('collisions', [...judged]);
    return all.map(([, collision]) => collision).filter(({ change, note }) => isOpen(tree, change, note.address));
  }

  #replay(): VersionReplay {
    const { log, logged, versions, port } = this.#parts;
    // Under `pass`, only the session knows its own changes.
    const changes = logged().map((one) =>
      port.isOwn(one.id) ? { ...one, context: { ...one.context, isMine: true } } : one,
    );
    const known = new Set(changes.map(({ id }) => id));
    for (const { change } of pathTo(log.tip, (history) => history === log.settled.history).rest) {
      if (change === undefined || known.has(change.id)) continue;
      const context = { id: change.id, count: Infinity, by: port.me(), isMine: true };
      changes.push({ ...change, context, position: changes.length, version: versions.current });
    }
    return new VersionReplay(versions, changes);
  }
}

/** Leaves a sample that somebody has replaced or typed in since, as that edit would have replaced the data, too. */
function replacementOf({ nodes }: Tree, address: string, value: unknown): Step[] {
  const node = nodes.get(address);
  if (node?.parent === undefined || !isAlive(node.parent)) return [];
  if (isRemovedSample(node)) return [['put', node.parent.address, node.key, encode(value), 'end']];
  if (!isAlive(node) || !hasOnlySamples({ ...node, added: 0 })) return [];
  const slot = node.parent.kind === 'list' ? address : node.key;
  return [['set', node.parent.address, slot, encode(typeof value === 'number' ? value + node.added : value)]];
}
