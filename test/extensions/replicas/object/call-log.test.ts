import { expect, test } from '@jest/globals';
import type { Bowl, Effect } from '../../../../src/base/agent.ts';
import { seededRandom } from '../../../../src/base/random.ts';
import { dataIn, encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { rumorId } from '../../../../src/marks/rumor-format.ts';
import { byOrder, type Call } from '../../../../src/extensions/replicas/object/call-codec.ts';
import { CallLog } from '../../../../src/extensions/replicas/object/call-log.ts';

function open(saved = new Map<string, unknown>(), keepsDecoded = false) {
  const check = (effects: readonly Effect[]) => effects;
  const bowl = { saved, check, agent: 'app', random: seededRandom(1), seen: () => undefined } as unknown as Bowl;
  const log = new CallLog(bowl, keepsDecoded);
  const commit = (effects: readonly Effect[]): void => {
    for (const effect of effects) {
      if (effect.type === 'save') saved.set(effect.key, dataIn(encodePayload(effect.value, Infinity)));
      if (effect.type === 'forget') saved.delete(effect.key);
    }
    if (log.packIfDue().length > 0) commit(log.pack(bowl));
  };
  commit([]);
  const add = (calls: readonly Call[]): void => calls.forEach((call) => commit([log.append(call, 1)]));
  return { log, saved, bowl, commit, add };
}

/** One in ten is late by any distance. */
function callsOf(seed: number, length: number, bytes = 0): Call[] {
  const random = seededRandom(seed);
  return Array.from({ length }, (_, i) => {
    const payload = encodePayload(`${seed} ${i}`.padEnd(bytes));
    const count = 1 + (random.below(10) === 0 ? random.below(i + 1) : i);
    return { count, id: rumorId('app', 'add', payload), method: 'add', payload };
  });
}

const idsOf = (calls: Iterable<Call> | undefined): string[] => [...calls!].map(({ id }) => id);
const sorted = (calls: readonly Call[]): Call[] => [...calls].sort(byOrder);

test.each([1, 2, 3])('overlapping segments are read in order from any checkpoint (seed %i)', (seed) => {
  const [calls, { saved, add }] = [callsOf(seed, 1_500), open()];
  add(calls);
  const [{ log }, all] = [open(saved), sorted(calls)];
  expect(calls.every((call) => log.has(call))).toBe(true);
  expect(callsOf(9, 500).some((call) => log.has(call))).toBe(false);
  for (let mark = 1; mark < all.length; mark += 97) {
    expect(idsOf(log.since({ last: all[mark - 1]!, mark }))).toEqual(idsOf(all.slice(mark)));
    expect(log.since({ last: all[mark]!, mark })).toBeUndefined();
  }
});

test('a call whose event failed is not in the log', () => {
  const [[failed, next], { log, add }] = [callsOf(1, 2), open()];
  log.append(failed!, 1);
  expect(log.abort()).toEqual([failed]);
  add([next!]);
  expect([...log.since()!]).toEqual([next]);
});

test('large calls make short segments', () => {
  const { log, add } = open();
  add(callsOf(1, 20, 60_000));
  expect(log.segments.map(({ length }) => length)).toEqual([3, 3, 3, 3, 3, 3]);
});

test('hops only rise, and are saved', () => {
  const [calls, { log, saved, bowl, commit, add }] = [sorted(callsOf(1, 330)), open()];
  add(calls);
  const some = [calls[0]!, calls[1]!, calls[2]!, calls[329]!];
  commit(log.raise(new Map(some.map(({ id }, at) => [id, 2 * at])), bowl));
  expect(some.map(({ id }) => open(saved).log.hopsOf(id))).toEqual([1, 2, 4, 6]);
});

test('the union of two saved logs, as after a restore, has each call once', () => {
  const [common, ours, theirs, a, b] = [callsOf(1, 500), callsOf(2, 300), callsOf(3, 300), open(), open()];
  a.add([...ours, ...common]);
  b.add([...common, ...theirs]);
  const { saved } = open(new Map([...a.saved, ...b.saved]));
  expect(idsOf(open(saved).log.since())).toEqual(idsOf(sorted([...common, ...ours, ...theirs])));
});

test.each([
  ['head', 600],
  ['segment', 600 - 256],
])('a log that has lost a %s opens with %i calls', (part, length) => {
  const { saved, add } = open();
  add(callsOf(1, 600));
  saved.delete([...saved.keys()].find((key) => key.startsWith(`/object/${part}/`))!);
  expect(idsOf(open(open(saved).saved).log.since())).toHaveLength(length);
});

test('calls of 0.3 that the seen-set has forgotten keep the one hop that it gave them', () => {
  const [far, spent, local] = callsOf(1, 3) as [Call, Call, Call];
  const saved = new Map<string, unknown>([
    [
      '/object/segment/0',
      [
        { ...far, mayTravel: true },
        { ...local, mayTravel: false, isLocal: true },
      ],
    ],
    [`/object/call/${spent.id}`, { ...spent, mayTravel: false }],
  ]);
  const { log } = open(open(saved).saved);
  expect([far, spent, local].map(({ id }) => log.hopsOf(id))).toEqual([1, 0, 0]);
  expect([log.get(local.id)?.isLocal, saved.has('/object/segment/0')]).toEqual([true, false]);
});

test.each([true, false])('a replay finds old calls decoded if the log keeps them: %s', (keepsDecoded) => {
  const [calls, { log, add }] = [sorted(callsOf(1, 3_000)), open(new Map(), keepsDecoded)];
  add(calls);
  expect([...log.since()!][0] === calls[0]).toBe(keepsDecoded);
});
