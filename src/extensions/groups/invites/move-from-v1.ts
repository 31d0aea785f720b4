/**
 * No group runs protocol v1 any more. One that was stored under it moves to v2 before it opens. That needs no
 * signature and no other member, since each derives the same topic, and v2 reads the statements and messages of v1.
 */
import { dataIn, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { EventChanges } from '../../../store/store.ts';
import { idOfGroup, pastV1, topicOf, versionOf } from '../keys/group-credentials.ts';
import { GROUP, GROUPS, PENDING_LEAVE, type Predecessor } from './group-registry-agent.ts';

type Values = ReadonlyMap<string, Uint8Array>;

/** As `NOT_ADOPTED` of group-core.ts. */
const OF_KEEPERS = /^keeper(?!-retired|-former)/;

/** The changes that move all v1 groups. In this order, a crash after any of them loses nothing. */
export async function movesFromV1(read: (agent: string) => Promise<Values>): Promise<readonly EventChanges[]> {
  const [copies, records, erasures]: [EventChanges[], EventChanges[], EventChanges[]] = [[], [], []];
  /** @param heir the same group under v2, if an earlier release has begun the upgrade */
  const moved = async (group: Predecessor, heir?: Predecessor): Promise<Predecessor | undefined> => {
    const { before: earlier, ...rest } = group;
    const isUpgrade = earlier !== undefined && idOfGroup(earlier) === idOfGroup(group);
    const before = earlier && (await moved(earlier, isUpgrade ? group : undefined));
    if (versionOf(group) > 1) return { ...rest, ...(before && { before }) };
    const [values, agent] = [[...(await read(topicOf(group)))], topicOf(heir ?? pastV1(group))];
    const saves = values.flatMap(([key, value]) => (OF_KEEPERS.test(key) ? [] : { key, value }));
    if (!(await read(agent)).has('roll')) copies.push({ agent, saves });
    erasures.push({
      agent: topicOf(group),
      saves: values.map(([key]) => ({ key, value: undefined })),
      isErasure: true,
    });
    return heir === undefined ? { ...pastV1(rest), ...(before && { before }) } : before;
  };
  for (const [key, bytes] of await read(GROUPS)) {
    if (!key.startsWith(GROUP) && !key.startsWith(PENDING_LEAVE)) continue;
    const [saved, count] = [dataIn(bytes) as Predecessor & { readonly group: Predecessor }, erasures.length];
    const record = key.startsWith(GROUP) ? await moved(saved) : { ...saved, group: await moved(saved.group) };
    if (erasures.length > count) records.push({ agent: GROUPS, saves: [{ key, value: encodePayload(record) }] });
  }
  return [...copies, ...records, ...erasures];
}
