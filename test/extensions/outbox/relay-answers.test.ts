/** The adapters of the outbox, before a relay whose answers the test chooses. */
import { describe, expect, test } from '@jest/globals';
import { AppView } from '../../../src/extensions/outbox/apps/app-view.ts';
import { BodyUploads } from '../../../src/extensions/outbox/writing/body-uploads.ts';
import { ChainTrimmer } from '../../../src/extensions/outbox/writing/chain-trimmer.ts';
import { ChainUploads } from '../../../src/extensions/outbox/writing/chain-uploads.ts';
import { BodyReferences } from '../../../src/extensions/outbox/core/body-references.ts';
import { newHead, OwnChain } from '../../../src/extensions/outbox/core/own-chain.ts';
import { hexOf, newPosition } from '../../../src/extensions/outbox/core/read-position.ts';
import { bundleIdOf, encodeEntries } from '../../../src/extensions/outbox/format/entries.ts';
import { contextOf, OutboxKeys } from '../../../src/extensions/outbox/format/outbox-keys.ts';
import { RumorIntake } from '../../../src/extensions/outbox/reading/rumor-intake.ts';
import { KeeperSession } from '../../../src/extensions/outbox/relays/keeper-session.ts';
import { createIdentity, seedOf } from '../../../src/transport/identity.ts';
import { ManualClock } from '../../support/clock.ts';

const clock = new ManualClock(Date.UTC(2027, 0, 1));
const [ann, bob] = [createIdentity(), createIdentity()];
const reference = { type: 'reference', id: new Uint8Array(16).fill(1), hops: 1, key: new Uint8Array(16) } as const;
const body = Uint8Array.of(1, 2, 3);
const save = () => Promise.resolve(true);
const newUploads = () =>
  new BodyUploads(new BodyReferences([], () => undefined), { clock, save, isOwnOffer: () => false });

describe('a reader', () => {
  /** @param answers the relay's answers to the requests for the body, in order */
  function reader(answers: readonly (Uint8Array | 'absent' | undefined)[]) {
    const seen = { fetches: 0, bodies: [] as unknown[] };
    const receive = (_writer: string, entries: readonly { body?: Uint8Array }[]) => {
      seen.bodies.push(...entries.flatMap((entry) => entry.body ?? []));
      return Promise.resolve(true);
    };
    const app = { lacks: () => seen.bodies.length === 0, isBodyOf: () => true, mustPause: () => false, receive };
    const session = { fetchBody: () => Promise.resolve(answers[seen.fetches++]) };
    const sourceOf = () => ({
      writer: ann.id,
      position: newPosition(),
      sessions: [session as never],
      isHeard: () => true,
      changed: () => undefined,
    });
    return { seen, sourceOf, intake: new RumorIntake(app as never, newUploads(), clock) };
  }

  test('downloads a body once, although two friends list it', async () => {
    const { seen, sourceOf, intake } = reader([body, body]);
    const taken = await Promise.all([intake.take(sourceOf(), [reference], 0), intake.take(sourceOf(), [reference], 0)]);
    expect([taken, seen]).toEqual([[true, true], { fetches: 1, bodies: [body] }]);
  });

  const bundleWith = (byte: number) => encodeEntries([{ ...reference, type: 'rumor', body: Uint8Array.of(byte) }]);
  const entryOf = (byte: number) => ({ type: 'bundle', id: bundleIdOf(bundleWith(byte)), key: reference.key }) as const;

  test('takes nothing from a bundle that does not match its id, and asks the writer again', async () => {
    const { seen, sourceOf, intake } = reader([bundleWith(2)]);
    const source = sourceOf();
    await intake.take(source, [entryOf(1), { type: 'greeted', isWhole: true }], 0);
    expect([seen.bodies, source.position.again?.hasGap]).toEqual([[], true]);
  });

  test('resumes long first answers after the last bundle that it has finished', async () => {
    const { seen, sourceOf, intake } = reader([bundleWith(1), undefined, bundleWith(2)]);
    const source = sourceOf();
    const take = () => intake.take(source, [entryOf(1), entryOf(2)], 0);
    expect([await take(), await take(), seen.fetches, seen.bodies.join()]).toEqual([false, true, 3, '1,2']);
  });

  test('goes on waiting for an absent body when the relay does not answer', async () => {
    const { seen, sourceOf, intake } = reader(['absent', undefined, body]);
    const source = sourceOf();
    await intake.take(source, [reference], 0);
    expect([await intake.retry(source), source.position.wanted.length]).toEqual([false, 1]);
    expect([await intake.retry(source), source.position.wanted.length, seen.bodies]).toEqual([true, 0, [body]]);
  });
});

test('a session stalls 120 s after its oldest request became the oldest, whatever later ones get', () => {
  const answers: (() => void)[] = [];
  const client = { poke: (...given: unknown[]) => void answers.push(given[3] as () => void) };
  let stalls = 0;
  const session = new KeeperSession(bob.id, client as never, clock, {
    requested() {},
    filled() {},
    stalled: () => (stalls += 1),
  });
  for (let at = 0; at < 3; at += 1) void session.poke('mark', at);
  const stallsAfter = (ms: number, answered?: number): number => {
    clock.advance(ms);
    if (answered !== undefined) answers[answered]?.();
    return stalls;
  };
  expect([stallsAfter(119_000, 0), stallsAfter(119_000, 2), stallsAfter(1_000)]).toEqual([0, 0, 1]);
  session.end();
});

describe('a writer', () => {
  test('asks once whether the relay has a body that it lists for several friends', async () => {
    let questions = 0;
    const session = { bodyState: () => ((questions += 1), Promise.resolve('whole')) };
    const uploads = newUploads();
    uploads.learn(hexOf(reference.id), reference.key);
    const list = () => uploads.list(hexOf(reference.id), body, 0, [session as never]);
    const stored = { state: 'stored', key: reference.key };
    expect([await list(), await list(), questions]).toEqual([stored, stored, 1]);
  });

  test('keeps a refused body waiting while its app is closed, and reports one that the app has lost', async () => {
    const uploads = newUploads();
    uploads.references.set('id', { key: reference.key, untilMs: Infinity, upload: 'due', isUnconfirmed: true });
    const session = { bodyState: () => Promise.resolve('absent') };
    const seen: string[] = [];
    const app = { bodyOf: () => Promise.resolve(undefined), reportUnsent: () => seen.push('reported') };
    for (const isDetached of [true, false]) {
      await uploads.repeat([session as never], { ...app, isDetached });
      seen.push(`${uploads.references.unconfirmed} unconfirmed`);
    }
    expect(seen).toEqual(['1 unconfirmed', 'reported', '0 unconfirmed']);
  });

  test('does not take a body for lost while the relay has not said whether it has it', async () => {
    const uploads = newUploads();
    uploads.references.set('id', { key: reference.key, untilMs: Infinity, upload: 'due', isUnconfirmed: true });
    const session = { bodyState: () => Promise.resolve(undefined) };
    let lost = 0;
    const app = { isDetached: false, bodyOf: () => Promise.resolve(undefined), reportUnsent: () => (lost += 1) };
    expect([await uploads.repeat([session as never], app), lost, uploads.references.unconfirmed]).toEqual([
      'failed',
      0,
      1,
    ]);
  });

  test('at its quota sheds envelopes of its largest app only', () => {
    const chains = [2, 4].map((count) => {
      const chain = new OwnChain(newHead('00000000'), [], () => undefined);
      for (let at = 0; at < count; at += 1) chain.add({ to: [bob.id], content: body, untilMs: Infinity }, clock.now());
      chain.update({ confirmed: count });
      return chain;
    });
    const records = { chains: new Map(chains.map((chain, at) => [contextOf('rumors', `app ${at}`), chain])) };
    const before = chains.map(({ bytes }) => bytes);
    expect(new ChainTrimmer({ records, clock } as never).makeRoom(1)).toBe(true);
    expect(chains.map(({ bytes }, at) => bytes < before[at]!)).toEqual([false, true]);
  });

  test.each([
    ['has no config yet', undefined],
    ['has `hops: 0`', { app: { isTelling: false }, admitted: [bob.id], rumors: { envelopes: [] } }],
  ])('tells `explain` of no reader to come while its app %s', (_, writer) => {
    const due = { readersToCome: () => [bob.id] };
    const view = new AppView({ cursor: due, offers: due, mailed: [] } as never, { writer: () => writer } as never);
    expect(view.whereabouts(hexOf(reference.id)).size).toBe(0);
  });

  test('ends the round if the relay confirms a write, and still reports the chain as empty', async () => {
    const chain = new OwnChain(newHead('00000000'), [], () => undefined);
    chain.add({ to: [bob.id], content: body, untilMs: Infinity }, clock.now());
    let writes = 0;
    const session = {
      chain: () => ({ last: 0, mark: '' }),
      write: () => Promise.resolve((writes += 1) < 10 ? undefined : 'failed'),
    };
    const records = { chains: new Map([[contextOf('rumors', 'a'.repeat(64)), chain]]), relays: { keepers: [] }, save };
    const uploads = new ChainUploads(ann.id, records as never, new OutboxKeys(seedOf(ann)!, 'net'), clock);
    expect([await uploads.upload([session as never]), writes]).toEqual(['failed', 1]);
  });
});
