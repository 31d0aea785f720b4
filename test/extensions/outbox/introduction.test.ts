import { randomBytes } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { MAX_MAILBOX_ITEM_BYTES } from '../../../src/extensions/keepers/wire.ts';
import {
  encodeIntroduction,
  fitted,
  introductionIn,
  MAX_LISTED,
  MAX_MAILED,
  MAX_TOKENS,
  sealIntroduction,
  type IntroductionContent,
} from '../../../src/extensions/outbox/format/introduction.ts';
import { createIdentity } from '../../../src/transport/identity.ts';

const times = <T>(length: number, value: T) => Array<T>(length).fill(value);
const { id } = createIdentity();
const largest: IntroductionContent = {
  secret: new Uint8Array(32),
  has: true,
  knows: true,
  tokens: times(MAX_TOKENS, new Uint8Array(16)),
  answers: times(MAX_TOKENS, { hash: 'a'.repeat(64), refused: 'b'.repeat(64) }),
  at: times(MAX_LISTED, [id, 'c'.repeat(32)] as const),
  atMs: Number.MAX_SAFE_INTEGER,
  after: times(MAX_LISTED, ['d'.repeat(16), Number.MAX_SAFE_INTEGER] as const),
};

test('the largest introduction is well-formed, and fits a box', () => {
  expect(introductionIn(encodeIntroduction(largest))).toEqual(largest);
  expect(sealIntroduction(largest, new Uint8Array(32), 0, randomBytes).length).toBeLessThanOrEqual(
    MAX_MAILBOX_ITEM_BYTES,
  );
});

test('an introduction lists fewer pokes only if all would not fit its box', () => {
  const mail = { pokes: times(MAX_MAILED, new Uint8Array(20)), took: times(MAX_MAILED, 2 ** 32 - 1) };
  const crowded = fitted({ ...largest, ...mail });
  expect(introductionIn(encodeIntroduction(crowded))).toMatchObject({ ...largest, isListFull: true });
  expect(sealIntroduction(crowded, new Uint8Array(32), 0, randomBytes).length).toBeLessThanOrEqual(
    MAX_MAILBOX_ITEM_BYTES,
  );
  expect(fitted({ ...largest, ...mail, answers: [] })).toMatchObject(mail);
});

test('an introduction cannot put a path into the address that its reader dials', () => {
  expect(introductionIn(encodeIntroduction({ ...largest, at: [[id, '../admin'.padEnd(32, '/')]] }))).toBeUndefined();
});
