/**
 * Parts two records that their authors have put into a map under one id from a counter. A map has one place for a key,
 * so no alias can do that. The second author gives its record a new id in the log instead, and takes the edits that
 * were meant for it off the first record. All of that is one ordinary edit.
 */
import { groupBy } from '../../../base/util/group-by.ts';
import { atOnce } from '../layer/slices.ts';
import { encode, hash, membersOf, textOf, type Key } from '../layer/values.ts';
import { isSame } from './comparison.ts';
import { aliasFor } from './counted-ids.ts';
import { referenceSteps, renumberedValue, type Renumbering } from './map-references.ts';
import { textsOf } from './namesakes.ts';
import { addressOf, idOfNode, isAlive, valueOf, type TreeNode } from './tree-node.ts';
import type { Note, Step, Tree } from './tree.ts';
import type { LoggedChange, VersionReplay, Visitor } from './version-replay.ts';

/** An own creation that has found its key taken. */
export interface Collision {
  /** The id of its change. */
  readonly change: string;
  readonly note: Note;
}

export interface Parting {
  readonly steps: readonly Step[];
  readonly renumberings: readonly Renumbering[];
  /** The addresses of the defaults that both authors have created alike, so that nothing is lost. */
  readonly equal: readonly string[];
}

interface Scene {
  /** At the end of the log. */
  readonly tree: Tree;
  /** The whole log, with the changes that are not logged yet. */
  readonly replay: VersionReplay;
  readonly version: number;
  /** The ids of the changes that the store showed before the collision. */
  readonly seen: ReadonlySet<string>;
}

interface Creation {
  readonly change: LoggedChange;
  readonly value: unknown;
}

/** A creation that has found its address taken by `first`. */
interface Claim {
  readonly address: string;
  readonly change: LoggedChange;
  readonly first: Creation;
}

/** Whether a collision is still to be parted. The new id's address stays known, so each is parted once. */
export function isOpen(tree: Tree, change: string, address: string): boolean {
  const { parent, key } = tree.nodes.get(address) ?? {};
  if (parent === undefined || key === undefined || !isAlive(parent)) return false;
  return !tree.nodes.has(addressOf(parent.address, newKeyOf(key, change)));
}

/** It replays the log three times, or more with three authors. @param collisions open ones */
export function part(scene: Scene, collisions: readonly Collision[]): Parting {
  const { tree, replay, version, seen } = scene;
  const claims = claimsOf(scene, collisions);
  const own = claims.flatMap(({ address, change, first }) => {
    const collision = collisions.find((one) => one.change === change.id && one.note.address === address);
    return collision === undefined ? [] : { ...collision, first };
  });
  // Each device may have loaded the same default record.
  const isDefault = ({ note, first }: (typeof own)[number], formOf = textsOf): boolean =>
    note.reason === 'taken-default' && formOf(first.value) === formOf(note.value);
  const distinct = own.filter((one) => !isDefault(one));
  const equal = own.filter((one) => isDefault(one, withoutLists)).map(({ note }) => note.address);
  const firsts = distinct.map(({ first }) => first.change);
  if (firsts.length === 0) return { steps: [], renumberings: [], equal };
  const hasSeenFirst = firsts.some(({ id }) => seen.has(id));
  const isOurs = (change: LoggedChange): boolean =>
    !firsts.includes(change) && (change.context.isMine || (!hasSeenFirst && seen.has(change.id)));
  const from = Math.min(...firsts.map(({ position }) => position));
  const ours = atOnce(replay.keeping(from, isOurs).endOf(version));
  const all = distinct.flatMap((collision) => renumberingOf(tree, collision));
  // Of several own records at one address, only the last can be alive.
  const renumberings = [...new Map(all.map((one) => [one.node.address, one])).values()];
  const replaced = all.filter((one) => !renumberings.includes(one));
  // A third author's edits belong to neither record, until that author has parted its own.
  const rivalsOf = ({ node: { address } }: Renumbering): string[] =>
    claims.flatMap(
      ({ change, ...claim }) =>
        (claim.address === address && isOpen(tree, change.id, address) && change.context.by) || [],
    );
  const steps = [...groupBy(renumberings, (one) => rivalsOf(one).join())].flatMap(([rivals, alike]) => {
    const isTheirs = (change: LoggedChange): boolean =>
      !isOurs(change) && !rivals.split(',').includes(change.context.by ?? '?');
    const theirs = atOnce(replay.keeping(from, isTheirs).endOf(version));
    return alike.flatMap((one) => [
      ...ownRecordSteps(one, ours, renumberings),
      ...firstRecordSteps(one, theirs),
      ...referenceSteps({ tree, ours, theirs }, one, renumberings),
    ]);
  });
  return { steps: [...steps, ...replaced.flatMap(tombstoneSteps)], renumberings, equal };
}

/** In the log's order. A record that an earlier version has made has none, since its changes have other addresses. */
function claimsOf({ replay, version }: Scene, collisions: readonly Collision[]): Claim[] {
  const claims: Claim[] = [];
  const { tree } = atOnce(replay.lastGood(version));
  const addresses = [...new Set(collisions.map(({ note }) => note.address))].filter((one) => !tree.nodes.has(one));
  const pasts = addresses.map((address) => ({ address, wasAlive: false, creations: [] as Creation[] }));
  const visit: Visitor = (change, problems) => {
    for (const past of pasts) {
      const { address, creations } = past;
      const node = tree.nodes.get(address);
      const note = problems.find(
        (one) => 'address' in one && one.address === address && one.reason.startsWith('taken'),
      );
      const first = creations.at(note?.reason === 'taken-again' ? -1 : 0);
      if (note !== undefined && first !== undefined) claims.push({ address, change, first });
      if (node !== undefined && (isAlive(node) ? !past.wasAlive : creations.length === 0))
        creations.push({ change, value: valueOf(node) });
      past.wasAlive = isAlive(node);
    }
  };
  atOnce(replay.apply(tree, version, visit));
  return claims;
}

/** Two creations' lists merge. */
function withoutLists(record: unknown): string {
  return textOf(membersOf(record).filter(([, field]) => !Array.isArray(field)));
}

function renumberingOf({ nodes }: Tree, { change, note }: Collision): Renumbering[] {
  const node = nodes.get(note.address);
  const { id } = note.value as { readonly id: Key };
  if (node?.parent === undefined) return [];
  const newKey = newKeyOf(node.key, change);
  return [{ node, map: node.parent, id, newKey, newId: typeof id === 'number' ? Number(newKey) : String(newKey) }];
}

function newKeyOf(key: Key, change: string): Key {
  return aliasFor(key, hash(`${change} ${key}`));
}

function ownRecordSteps(record: Renumbering, ours: Tree, all: readonly Renumbering[]): Step[] {
  const { node, map, newKey, newId } = record;
  const own = aliveIn(ours, node.address);
  if (own === undefined || idOfNode(own) === undefined) return tombstoneSteps(record);
  return [['put', map.address, newKey, encode({ ...(renumberedValue(own, all) as object), id: newId }), 'end']];
}

/** For a record that its author has removed meanwhile. */
function tombstoneSteps({ map, newKey }: Renumbering): Step[] {
  return [
    ['put', map.address, newKey, null, 'end'],
    ['remove', addressOf(map.address, newKey)],
  ];
}

function firstRecordSteps({ node, map }: Renumbering, theirs: Tree): Step[] {
  const first = aliveIn(theirs, node.address);
  if (first === undefined) return isAlive(node) ? [['remove', node.address]] : [];
  const value = valueOf(first);
  return isAlive(node) && isSame(node, value) ? [] : [['set', map.address, node.key, encode(value)]];
}

function aliveIn({ nodes }: Tree, address: string): TreeNode | undefined {
  const node = nodes.get(address);
  return isAlive(node) ? node : undefined;
}
