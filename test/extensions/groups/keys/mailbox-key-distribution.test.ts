/** The sealed boxes of a device leave, or somebody learns that they did not. */
import { expect, test } from '@jest/globals';
import { MailboxKeyDistribution } from '../../../../src/extensions/groups/keys/mailbox-key-distribution.ts';
import { MailboxPoster } from '../../../../src/extensions/groups/keys/mailbox-poster.ts';
import { boxPublicKeyOf } from '../../../../src/extensions/groups/keys/sealed-box.ts';
import type { MembershipLog } from '../../../../src/extensions/groups/membership/membership-log.ts';
import { Keyring, shortHash } from '../../../../src/extensions/groups/keys/keyring.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import type { Post } from '../../../../src/extensions/keepers/wire.ts';

const [ANN, BOB, CAT] = ['a', 'b', 'c'].map((digit) => digit.repeat(64) as PeerId) as [PeerId, PeerId, PeerId];
const AT_CAT = { keeping: [CAT], answering: [CAT], isClosed: false };
const SECRET = new Uint8Array(32).fill(1);
/** Begins with Bob's id, as his statements do. */
const BY_BOB = new Uint8Array(200).fill(0xbb);

function annsMail(statementBytes: number, saved: ReadonlyMap<string, unknown> = new Map()) {
  const ring = new Keyring(new Uint8Array(32), 2);
  ring.add(SECRET);
  const members = {
    members: new Map([ANN, BOB].map((device) => [device, { device, isIn: true }])),
    secrets: [shortHash(SECRET)],
    keyProof: [new Uint8Array(statementBytes)],
    profileProof: [new Uint8Array(200)],
    removalProofs: [],
    mayRead: (device: PeerId) => device !== CAT,
    sealedBoxKey: () => boxPublicKeyOf(SECRET),
  } as unknown as MembershipLog;
  const seen = { posts: [] as Post[], tooLarge: 0, nowMs: 0 };
  const port = {
    our: ANN,
    members,
    ring,
    now: () => seen.nowMs,
    save: () => undefined,
    post: (_keeper: PeerId, post: Post) => void seen.posts.push(post),
    tooLarge: () => void (seen.tooLarge += 1),
  };
  const mail = new MailboxKeyDistribution(port, saved);
  const poster = new MailboxPoster(port, mail, saved, false);
  return { mail, poster, seen };
}

test('a statement that fits no sealed box is reported, and the largest one that fits leaves', () => {
  const outcomes = [4_007, 4_008].map((bytes) => {
    const { mail, poster, seen } = annsMail(bytes);
    mail.writeSecrets();
    poster.flush(AT_CAT);
    return [seen.posts.map((post) => post.bytes.length <= 4_096), seen.tooLarge];
  });
  expect(outcomes).toEqual([
    [[true, true], 0],
    [[], 1],
  ]);
});

test('a sealed box that a keeper refuses still waits, and is posted again after ever longer pauses', () => {
  const { mail, poster, seen } = annsMail(200);
  mail.writeSecrets();
  for (; seen.nowMs < 60_000; seen.nowMs += 1_000) {
    poster.flush(AT_CAT);
    poster.postFailed(CAT);
    expect(poster.isWaiting(CAT)).toBe(true);
  }
  expect(seen.posts).toHaveLength(5);
});

test('a writer who lacks a secret gets it once, and one who has them all gets nothing', () => {
  const { mail, poster, seen } = annsMail(200);
  const posts = [SECRET, new Uint8Array(32).fill(2), new Uint8Array(32).fill(2)].map((secret) => {
    mail.answer([BY_BOB, secret]);
    poster.flush(AT_CAT);
    return seen.posts.length;
  });
  expect(posts).toEqual([0, 1, 1]);
});

test('sealed boxes that release 0.2 saved still leave', () => {
  const bytes = Uint8Array.of(1, 2, 3);
  const { poster, seen } = annsMail(200, new Map([['keeper-mail', [{ atMs: 0, letters: [[BOB, bytes]], at: [] }]]]));
  poster.flush(AT_CAT);
  expect(seen.posts).toMatchObject([{ to: BOB, bytes }]);
});
