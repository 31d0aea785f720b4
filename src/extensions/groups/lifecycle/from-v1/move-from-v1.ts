/**
 * Converts the saved groups of protocol v1 to v2 (docs/protocol/appendix-upgrades.md, "From v1 to v2"). That needs no
 * signature and no other member: each derives the same topic, and v2 reads the statements and messages of v1.
 *
 * A group takes three commits: the copy, the erasure of its v1 topic, and its record. The record comes last, so after a
 * crash the next start finds the group again, and completes the move.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { dataIn, encodePayload } from '../../../../marks/payload-cbor-codec.ts';
import { eraseAgent } from '../../../../store/agent-state-deletion.ts';
import type { Store } from '../../../../store/store.ts';
import { APP_VALUES, COPIED, isAdopted, V1_LEFTOVERS, V1_SECRETS, type V1Leftovers } from '../../core/group-storage.ts';
import { GROUPS, type Predecessor } from '../../invites/group-registry-agent.ts';
import { idOfGroup, pastV1, topicOf, versionOf } from '../../keys/group-credentials.ts';
import { blockKey, indexOf, type SavedMessage } from '../../messages/blocks.ts';
import { recordsWithV1, type EncodedValues } from './v1-records.ts';

type BackedUp = Readonly<Record<string, Readonly<Record<string, Uint8Array>>>>;

/** A node's store, or the content of a backup. Each change is one commit. */
interface SavedAgents {
  read(agent: string): Promise<EncodedValues>;
  write(agent: string, values: EncodedValues): Promise<void>;
  erase(agent: string): Promise<void>;
}

/** @throws HearsayError `HEARSAY_STORE_FAILED` */
export function moveInStore(store: Store): Promise<void> {
  return moveAll({
    read: async (agent) => (await store.readAgent(agent))?.saved ?? new Map(),
    write: (agent, values) =>
      new Promise((resolve, reject) => {
        const saves = Array.from(values, ([key, value]) => ({ key, value }));
        store.append({ agent, saves }, (error) => (error === undefined ? resolve() : reject(error)));
      }),
    erase: (agent) => eraseAgent(store, agent),
  });
}

/** @returns the saved values of a backup, by agent, after the move */
export async function movedInBackup(saved: BackedUp): Promise<BackedUp> {
  const all = { ...saved };
  await moveAll({
    read: async (agent) => new Map(Object.entries(all[agent] ?? {})),
    write: async (agent, values) => void (all[agent] = { ...all[agent], ...Object.fromEntries(values) }),
    erase: async (agent) => void delete all[agent],
  });
  return all;
}

async function moveAll(agents: SavedAgents): Promise<void> {
  for (const { key, group, leave } of recordsWithV1(await agents.read(GROUPS))) {
    const next = await moved(agents, group);
    const record = leave === undefined ? next : { ...leave, group: next, filesTopic: topicOf(group) };
    await agents.write(GROUPS, new Map([[key, encodePayload(record)]]));
  }
}

/**
 * Moves the values of a group and of its predecessors.
 * @param isPredecessor a group that another replaces has been open, and so has completed any copy into itself
 * @returns the group's new record
 */
async function moved(agents: SavedAgents, group: Predecessor, isPredecessor = false): Promise<Predecessor> {
  const { before, ...rest } = group;
  const next = pastV1(rest);
  if (versionOf(group) === 1) await transfer(agents, group, next, false);
  if (before === undefined) return next;
  if (versionOf(before) > 1) return { ...next, before: await moved(agents, before, true) };
  // The note of a copy names the v1 topic, which the new record lacks.
  const note = dataIn((await agents.read(topicOf(next))).get(APP_VALUES + COPIED));
  const isCopied = isPredecessor || before.isCopied === true || note === topicOf(before);
  if (idOfGroup(before) !== idOfGroup(group))
    return { ...next, before: { ...(await moved(agents, before, true)), isCopied } };
  // Up to 0.12, a device that had upgraded the group stayed in the v1 topic until all members had followed.
  await transfer(agents, before, next, isCopied);
  return before.before === undefined
    ? next
    : { ...next, before: { ...(await moved(agents, before.before, true)), isCopied: true } };
}

/** @param isCopied whether `to` has the values already, except for those that have arrived since */
async function transfer(agents: SavedAgents, from: Predecessor, to: Predecessor, isCopied: boolean): Promise<void> {
  const [old, present] = [await agents.read(topicOf(from)), await agents.read(topicOf(to))];
  if (old.size === 0) return;
  const values = new Map(
    isCopied || present.has(V1_SECRETS)
      ? [[V1_LEFTOVERS, encodePayload(leftoversIn(old, present), Infinity)]]
      : [...old].filter(([key]) => isAdopted(key)),
  );
  await agents.write(topicOf(to), values.set(V1_SECRETS, old.get('secrets') ?? encodePayload([])));
  await agents.erase(topicOf(from));
}

function leftoversIn(old: EncodedValues, present: EncodedValues): V1Leftovers {
  const messages = [...old].flatMap(([key, value]): readonly SavedMessage[] => {
    const [kind, author, number] = key.split('/');
    if (present.has(key)) return [];
    if (kind === 'block') return dataIn(value) as readonly SavedMessage[];
    const isMissing = kind === 'm' && !present.has(blockKey(author as PeerId, indexOf(Number(number))));
    return isMissing ? [dataIn(value) as SavedMessage] : [];
  });
  const statements = (dataIn(old.get('roll')) ?? []) as readonly Uint8Array[];
  return { statements, messages: messages.map(([, signed]) => signed) };
}
