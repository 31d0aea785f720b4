/** What a hostile member, or a friend outside of the group, can do. */
import { describe, expect, test } from '@jest/globals';
import { BURST, EphemeralLimiter } from '../../../src/extensions/groups/presence/ephemeral-limiter.ts';
import { concat } from '../../../src/base/util/concat.ts';
import { contextOf, type SignedKind } from '../../../src/extensions/groups/keys/group-credentials.ts';
import { GroupCore } from '../../../src/extensions/groups/core/group-core.ts';
import type { GroupUpdate } from '../../../src/extensions/groups/core/group-update-types.ts';
import { Keyring, newSecret, signed } from '../../../src/extensions/groups/keys/keyring.ts';
import { defineMarks, withGossip } from '../../../src/index.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { DEFAULT_NODE_LIMITS } from '../../../src/base/limits.ts';
import { dataIn, decodePayload, encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { befriend, next } from '../../support/nodes.ts';
import { Friends, history } from './support/friends.ts';
import { groupFor, signedMessage } from './support/signed-messages.ts';
import type { MembershipLog } from '../../../src/extensions/groups/membership/membership-log.ts';

const [annKey, malKey, eveKey] = [createIdentity(), createIdentity(), createIdentity()];
const secret = new Uint8Array(32).fill(1);
const NOW = 1_700_000_000_000;
const YEAR_MS = 31_536_000_000;

/** Ann's copy of the group. Mallory is her neighbour. */
class Ann {
  readonly core: GroupCore;
  readonly ring: Keyring;

  constructor(credentials = groupFor(3, { creator: annKey.id, secret })) {
    this.core = new GroupCore(
      {
        our: annKey.id,
        saved: new Map(),
        limits: DEFAULT_NODE_LIMITS,
        sign: (bytes: Uint8Array) => annKey.sign(bytes),
      },
      NOW,
      credentials,
      { person: annKey.id, name: annKey.id.slice(0, 8) },
      { messages: 100, bytes: 2 ** 20 },
      newSecret,
    );
    this.ring = new Keyring(secret, credentials.rules!);
    this.act(() => this.core.membership.admit(malKey.id, false, 'Mallory'));
    this.act(() => this.core.sync.met(malKey.id));
  }

  act(run: () => unknown): GroupUpdate[] {
    return this.core.during(NOW, () => void run()).updates;
  }

  /** Mallory says what she has, and gives this when Ann asks. */
  given(list: readonly Uint8Array[], name = 'log'): GroupUpdate[] {
    const says = (message: unknown): GroupUpdate[] =>
      this.act(() => this.core.neighbours.received(malKey.id, this.ring.seal('sync', encodePayload(message))!));
    says({
      type: 'have',
      summaries: name === 'log' ? { log: { [malKey.id]: [0, 2 ** 40] } } : { roll: [], [name]: ['0'.repeat(32)] },
    });
    return says({ type: 'give', name, part: 0, of: 1, bytes: encodePayload(list) });
  }

  logOfMal(): MembershipLog {
    const log = this.core.protocol.membership(malKey.id, annKey.id);
    log.merge([...this.core.members.signed(false).values()]);
    return log;
  }

  get texts(): unknown[] {
    const all = this.core.snapshot;
    return all.type === 'all' ? all.entries.map(({ data }) => data) : [];
  }
}

test('nobody takes shared data from somebody who was removed', () => {
  const ann = new Ann();
  const merged: Uint8Array[] = [];
  const replica = {
    summary: () => merged.length,
    lacks: () => true,
    missing: () => undefined,
    merge: (bytes: Uint8Array) => merged.push(bytes) > 0,
  };
  ann.act(() => ann.core.replicas.share(new Map([['list', replica]])));
  const isTaken = (): boolean => {
    const { length } = merged;
    ann.given([Uint8Array.of(1)], 'shared/list');
    return merged.length > length;
  };
  expect(isTaken()).toBe(true);
  ann.act(() => ann.core.membership.remove([malKey.id]));
  expect(isTaken()).toBe(false);
});

test('only members see at once what we show', () => {
  const ann = new Ann();
  ann.core.during(NOW, () => void ann.core.author.sendHeartbeat('busy'));
  const seenBy = (peer: PeerId): unknown => {
    const [hello] = ann.core.during(NOW, () => ann.core.sync.met(peer)).unicasts;
    const read = decodePayload(ann.ring.open('sync', hello!.sealed)!);
    return read.ok && (read.value as { readonly status: unknown }).status;
  };
  expect([seenBy(malKey.id), seenBy(eveKey.id)]).toEqual(['busy', null]);
});

describe.each([1, 2, 3])('a member who signs under v%i', (version) => {
  const credentials = groupFor(version, { creator: annKey.id, secret });
  const byMal = (number: number, at: number, data: string, before?: Uint8Array, group = credentials): Uint8Array =>
    signedMessage(malKey, group, { number, at, data, before });
  const anyByMal = (body: unknown, kind: SignedKind): Uint8Array =>
    signed(
      malKey.id,
      (bytes) => malKey.sign(concat([contextOf({ ...credentials, rules: version }, kind), bytes])),
      body,
    );
  /** A message with that field in place of its number (0) or its time (1). */
  const withField = (index: number, value: number): Uint8Array =>
    signedMessage(malKey, credentials, { number: 1, at: NOW, data: 'x' }, (body) =>
      Array.isArray(body)
        ? body.with(index, value)
        : encodePayload((dataIn(body as Uint8Array) as unknown[]).with(index, value)),
    );

  test('cannot write as somebody else, neither now nor in a difference', () => {
    const ann = new Ann(credentials);
    const forged = byMal(1, NOW, 'I am Ann');
    forged.set(annKey.publicKey, 0);
    expect(ann.core.broadcasts.receive('said', ann.ring.seal('said', forged)!)).toBe(false);
    ann.given([forged, byMal(1, NOW, 'hi')]);
    expect(ann.texts).toEqual(['hi']);
  });

  test('cannot replay what was said in another group', () => {
    const ann = new Ann(credentials);
    const elsewhere = byMal(1, NOW, 'I hate Ann', undefined, { ...credentials, secret: newSecret() });
    expect(ann.core.broadcasts.receive('said', ann.ring.seal('said', elsewhere)!)).toBe(false);
    ann.given([elsewhere]);
    expect(ann.texts).toEqual([]);
  });

  test('cannot vouch for a forged message of another author by linking to it', () => {
    const ann = new Ann(credentials);
    const forged = byMal(1, NOW, 'never said');
    forged.set(annKey.publicKey, 0);
    ann.given([forged, byMal(2, NOW, 'vouching', forged)]);
    expect(ann.texts).toEqual(['vouching']);
  });

  test('vouches for a run of own messages with one signature', () => {
    const ann = new Ann(credentials);
    const first = byMal(1, NOW, 'one');
    // Only the link proves it now.
    first.fill(0, 32, 96);
    ann.given([first, byMal(2, NOW, 'two', first)]);
    expect(ann.texts).toEqual(['one', 'two']);
  });

  test('can use the number 2^50, which costs nobody anything', () => {
    const ann = new Ann(credentials);
    ann.given([byMal(2 ** 50, NOW, 'far'), byMal(1, NOW, 'near')]);
    expect(ann.texts).toEqual(['near', 'far']);
  });

  test('cannot move the clocks of others with a time ten years ahead', () => {
    const ann = new Ann(credentials);
    const [news] = ann
      .given([byMal(1, NOW + 10 * YEAR_MS, 'from the future')])
      .filter(({ type }) => type === 'messages');
    expect(news).toMatchObject({ entries: [{ at: NOW + 10 * YEAR_MS, seenAt: NOW }] });
    const [own] = ann.act(() => ann.core.append({ data: 'after it' })).filter(({ type }) => type === 'messages');
    expect(own).toMatchObject({ entries: [{ at: NOW }] });
  });

  test('can date a message back, since its time is only a claim', () => {
    const ann = new Ann(credentials);
    ann.act(() => ann.core.append({ data: 'today' }));
    const [news] = ann.given([byMal(1, NOW - YEAR_MS, 'last year')]).filter(({ type }) => type === 'messages');
    expect(news).toMatchObject({ entries: [{ at: NOW - YEAR_MS, author: malKey.id }] });
  });

  test('who signs two messages with one number is named', () => {
    const ann = new Ann(credentials);
    const [shown, hidden] = [byMal(1, NOW, 'yes'), byMal(1, NOW, 'no')];
    ann.given([shown]);
    const news = ann.given([byMal(2, NOW, 'next', hidden)]);
    expect(news).toContainEqual({
      type: 'event',
      event: { name: 'two-faced', person: malKey.id, reason: 'signed two different messages with the number 1' },
    });
  });

  test.each<{ name: string; replica: string; list: () => Uint8Array[] }>([
    {
      name: 'messages',
      replica: 'log',
      list: () => [
        new Uint8Array(200),
        new Uint8Array(3),
        anyByMal('no message', 'message'),
        withField(1, -5),
        withField(0, 1.5),
      ],
    },
    {
      name: 'members',
      replica: 'roll',
      list: () => [new Uint8Array(200), anyByMal({ type: 'add' }, 'statement')],
    },
    { name: 'secrets', replica: 'secrets', list: () => [new Uint8Array(32), new Uint8Array(5)] },
  ])('cannot harm with garbage in place of $name', ({ replica, list }) => {
    const ann = new Ann(credentials);
    const before = JSON.stringify(ann.core.snapshot);
    ann.given(list(), replica);
    expect({ ...JSON.parse(JSON.stringify(ann.core.snapshot)), isCaughtUp: false }).toEqual({
      ...JSON.parse(before),
      isCaughtUp: false,
    });
  });

  test('cannot give somebody a name with control characters', () => {
    const ann = new Ann(credentials);
    const [add] = ann.logOfMal().admit(eveKey.id, false, '\u001b[2J');
    ann.given([anyByMal(version === 1 ? { ...add, place: undefined, at: 0 } : add, 'statement')], 'roll');
    // Which characters are visible changes with Unicode, so in v3 that does not decide whether the grant counts.
    expect(ann.core.members.isIn(eveKey.id) && ann.core.members.nameOf(eveKey.id)).toBe(version === 3 && '?');
  });

  test('who was removed can send nothing more, not even with an earlier date', () => {
    const ann = new Ann(credentials);
    ann.given([byMal(1, NOW, 'hello')]);
    ann.act(() => ann.core.membership.remove([malKey.id]));
    expect(ann.core.broadcasts.receive('said', ann.ring.seal('said', byMal(2, NOW - YEAR_MS, 'old'))!)).toBe(false);
    expect(ann.core.broadcasts.receive('now', ann.ring.seal('now', anyByMal(['here', NOW, null], 'ephemeral'))!)).toBe(
      false,
    );
    ann.given([byMal(2, NOW - YEAR_MS, 'old')]);
    expect(ann.texts).toEqual(['hello']);
  });
});

test('a device that sends 1,000 messages at once gets 200 through, then 50 a second, and others are not affected', () => {
  const shares = new EphemeralLimiter();
  const admitted = (who: string, count: number, atMs: number): number =>
    Array.from({ length: count }, (_, i) => shares.admits(who, atMs + i, atMs)).filter(Boolean).length;
  expect([admitted('mal', 1_000, NOW), admitted('ann', 10, NOW), admitted('mal', 1_000, NOW + 2_000)]).toEqual([
    BURST,
    10,
    100,
  ]);
});

test('a recorded message that nobody keeps cannot be played again later', () => {
  const shares = new EphemeralLimiter();
  expect([
    shares.admits('ann', NOW, NOW),
    shares.admits('ann', NOW + 60_000, NOW + 60_000),
    shares.admits('ann', NOW, NOW + 60_000),
  ]).toEqual([true, true, false]);
});

test('a friend outside of the group gets nothing but sealed bytes, even if she learns its topic', async () => {
  const friends = new Friends();
  const annNode = await friends.node('Ann');
  const neighbour = next(annNode.events$, ({ type }) => type === 'neighbor-up');
  const ann = await annNode.group<string>('trip');
  const bob = await (await friends.node('Bob')).accept<string>(await ann.invite());
  const { topic: name } = (await neighbour) as { topic: string };
  const eve = await friends.node('Eve');
  await befriend(annNode, eve);
  const taps = await eve.run(
    name,
    withGossip(
      {},
      { marks: defineMarks({ said: (data) => data, now: (data) => data }), hear: 'anybody', tell: 'anybody' },
    ),
  );
  let data: unknown;
  taps.received$.subscribe((heard) => heard.mark === 'said' && (data = heard.data));
  // Until she has subscribed, she gets nothing at all.
  while (data === undefined) await ann.send('a present for Eve');
  expect(Buffer.from(data as Uint8Array).includes('present')).toBe(false);
  expect(decodePayload(data as Uint8Array).ok).toBe(false);
  await history(bob, ({ length }) => length === ann.history.length);
  expect(bob.people.map(({ id }) => id)).not.toContain(eve.id);
});
