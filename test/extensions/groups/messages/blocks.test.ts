import { expect, test } from '@jest/globals';
import { Blocks, savedMessage } from '../../../../src/extensions/groups/messages/blocks.ts';
import { summaryWith } from '../../../../src/extensions/groups/messages/log-upload.ts';
import { MessageLog } from '../../../../src/extensions/groups/messages/message-log.ts';
import { CircleOfV2 } from '../support/circle.ts';
import { idOf } from '../support/members.ts';

const ann = idOf(1);
const startOf = (key: string): string => key.split('/')[0]!;

/** The messages of one author, and what is saved of them. */
class Storage {
  readonly saved = new Map<string, unknown>();
  reads = 0;
  /** The reads before the first flush. */
  readonly joinReads: number;
  writes = 0;
  readonly messages = new Map<number, { readonly seenAt: number; readonly signed: Uint8Array }>();
  readonly blocks: Blocks = new Blocks({
    get: (_author, number) => {
      this.reads += 1;
      return this.messages.get(number);
    },
    save: (key, value) => {
      this.writes += 1;
      return value === undefined ? this.saved.delete(key) : this.saved.set(key, value);
    },
  });

  constructor(count: number, bytes = 10) {
    for (let number = 1; number <= count; number += 1) {
      this.messages.set(number, { seenAt: number, signed: new Uint8Array(bytes) });
      this.blocks.save(ann, number, bytes);
    }
    this.blocks.join();
    this.joinReads = this.reads;
    this.blocks.flush();
  }

  drop(from: number, to: number, areOldest: boolean): void {
    for (let number = from; number <= to; number += 1) this.messages.delete(number);
    for (let number = from; number <= to; number += 1) this.blocks.drop(ann, number, areOldest);
    this.blocks.flush();
  }

  /** How many keys there are of each kind. */
  get kinds(): Record<string, number> {
    const kinds: Record<string, number> = {};
    for (const key of this.saved.keys()) kinds[startOf(key)] = (kinds[startOf(key)] ?? 0) + 1;
    return kinds;
  }
}

test('256 messages of an author become one value, and each can still be read', () => {
  const storage = new Storage(600);
  expect(storage.kinds).toEqual({ block: 2, m: 88 });
  for (const number of [1, 256, 257, 512, 513, 600]) expect(savedMessage(storage.saved, ann, number)[0]).toBe(number);
});

test('messages that join a block in the event that brings them are never saved alone', () => {
  expect(new Storage(600).writes).toBe(2 + 88);
});

test('a difference that does not fit ends with a block, unless that would halve it', () => {
  const log = new MessageLog(() => Infinity);
  for (let number = 1; number <= 1_000; number += 1)
    log.add({ author: ann, number, at: 0, order: number, data: null, link: '', signed: new Uint8Array(1) });
  const lastOf = (after: number, maxBytes: number): number =>
    log.missing({ [ann]: [0, after] }, maxBytes).at(-1)!.number;
  expect([lastOf(0, 700), lastOf(250, 100), lastOf(0, 100), lastOf(0, 1_000)]).toEqual([512, 350, 100, 1_000]);
  expect(summaryWith({ our: ann, log, unconfirmedData: { confirmed: 0 } }, {}, log.missing({}, 700))).toEqual({
    [ann]: [0, 1_000, 513, 1_000],
  });
});

test('large messages stay alone, and are not read to find that out', () => {
  const storage = new Storage(256, 4_000);
  expect([storage.kinds, storage.joinReads]).toEqual([{ m: 256 }, 0]);
});

test('a block stays until its last message is dropped', () => {
  const storage = new Storage(300);
  storage.drop(1, 255, true);
  expect(storage.kinds).toEqual({ block: 1, m: 44 });
  storage.drop(256, 258, true);
  expect(storage.kinds).toEqual({ m: 42 });
});

test('if the newest messages of a block no longer count, the others stay', () => {
  const storage = new Storage(300);
  storage.drop(200, 300, false);
  expect(storage.kinds).toEqual({ m: 199 });
  expect(savedMessage(storage.saved, ann, 199)[0]).toBe(199);
});

test('a group of an earlier version that its user leaves at once is gone', () => {
  const member = new CircleOfV2('Ann').members[0]!;
  for (let i = 0; i < 256; i += 1) member.say(`${i}`);
  const [key = '', block] = [...member.saved].find(([name]) => startOf(name) === 'block')!;
  member.saved.delete(key);
  for (const [i, message] of (block as unknown[]).entries())
    member.saved.set(`m/${key.split('/')[1]}/${i + 1}`, message);
  member.restart();
  expect(member.texts).toHaveLength(256);
  member.act((core) => core.wipe());
  expect([...member.saved.keys()]).toEqual([]);
});

test('older messages lie in blocks at once, and a group starts with all of them and drops the oldest', () => {
  const circle = new CircleOfV2('Ann');
  const member = circle.members[0]!;
  const texts = Array.from({ length: 600 }, (_, i) => `${i}`);
  for (const text of texts) member.say(text);
  expect([...member.saved.keys()].filter((key) => startOf(key) === 'm')).toHaveLength(88);
  member.restart();
  expect(member.texts).toEqual(texts);
  member.act((core) => core.setRetention({ messages: 300, bytes: 2 ** 20 }));
  member.restart();
  expect(member.texts).toEqual(texts.slice(300));
});
