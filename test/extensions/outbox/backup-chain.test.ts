import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { BackupChain } from '../../../src/extensions/outbox/backups/backup-chain.ts';
import { newHead, OwnChain } from '../../../src/extensions/outbox/core/own-chain.ts';

const READERS = ['a'.repeat(64) as PeerId];
const record = (byte: number) => [{ type: 'poke', mark: 'secret', payload: Uint8Array.of(byte) } as const];

function newChain() {
  const own = new OwnChain(newHead('e'), [], () => undefined);
  const live = () => [...own.envelopes].filter(({ slots }) => slots.length > 0).map(({ subject }) => subject);
  return { own, live, confirm: () => own.update({ confirmed: own.head.revision }) };
}

test('a record stays at the relay until its successor is there, also across a restart', () => {
  const { own, live, confirm } = newChain();
  const chain = new BackupChain(own);
  chain.put('a', record(1), READERS, 0);
  confirm();
  for (const byte of [2, 3, 3]) chain.put('a', record(byte), READERS, 0);
  chain.deleteSuperseded();
  expect(live()).toEqual(['a', 'a']);
  confirm();
  const restarted = new BackupChain(own);
  restarted.deleteSuperseded();
  expect([live(), restarted.entriesOf('a', READERS)]).toEqual([['a'], record(3)]);
});

test('a full chain still takes changes, and tells its readers of the subjects that it lacks', () => {
  const { own, live } = newChain();
  const chain = new BackupChain(own, 1_000);
  for (const [at, subject] of ['a', 'b', 'a'].entries()) chain.put(subject, record(at), READERS, 0);
  expect([chain.noteLeftOut(READERS, 0), live(), chain.entriesOf('a', READERS)]).toEqual([
    true,
    ['a', 'lost'],
    record(2),
  ]);
  chain.delete('b');
  expect([chain.noteLeftOut(READERS, 0), live()]).toEqual([false, ['a']]);
});
