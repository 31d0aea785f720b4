import { expect, test } from '@jest/globals';
import type { ConfirmedTime } from '../../../src/base/confirmed-time.ts';
import type { PeerId } from '../../../src/base/ids.ts';
import { MailLedger, MAX_SENDERS, TICKET_LIFE_MS } from '../../../src/extensions/outbox/mailbox/mail-ledger.ts';

const [ANN, RELAY] = ['ann', 'relay'] as PeerId[] as [PeerId, PeerId];
const ticket = (number: number) => new Uint8Array(20).fill(number, 3);
const newLedger = () => new MailLedger([], () => undefined);

test('receipts wait for the next box, unless the sender repeats its list', () => {
  const mail = newLedger();
  mail.received(ANN, { pokes: [ticket(1)] }, 0);
  mail.read(ANN, ticket(1), 'taken');
  mail.received(ANN, { pokes: [ticket(1), ticket(2)] }, 0);
  expect([mail.unread(ANN), mail.of(ANN).owesReceipts]).toEqual([[ticket(2)], false]);
  mail.received(ANN, { pokes: [ticket(1), ticket(2)] }, 0);
  expect(mail.of(ANN).owesReceipts).toBe(true);
  mail.posted(ANN, RELAY, mail.fieldsFor(ANN));
  expect([mail.fieldsFor(ANN), mail.of(ANN).owesReceipts]).toEqual([{ took: [1] }, false]);
});

test("a second relay's older box neither hides a poke nor repeats one", () => {
  const mail = newLedger();
  mail.received(ANN, { pokes: [ticket(1)] }, 0);
  mail.read(ANN, ticket(1), 'taken');
  for (const number of [2, 1]) mail.received(ANN, { pokes: [ticket(number)] }, 0);
  expect(mail.unread(ANN)).toEqual([ticket(2)]);
});

test('tickets are bounded by sender, by the number of strangers and by age', () => {
  const mail = newLedger();
  for (let at = 0; at < 200; at += 1) mail.received(ANN, { pokes: [ticket(at)] }, 0);
  for (let at = 0; at <= MAX_SENDERS; at += 1) mail.received(`${at}` as PeerId, { pokes: [ticket(1)] }, at + 1);
  mail.trim(0 as ConfirmedTime, (peer) => peer === ANN);
  expect([mail.unread(ANN).length, mail.all.has('0' as PeerId), mail.all.size]).toEqual([96, false, MAX_SENDERS + 1]);
  mail.trim((2 * TICKET_LIFE_MS) as ConfirmedTime, () => true);
  expect(mail.all.size).toBe(0);
});
