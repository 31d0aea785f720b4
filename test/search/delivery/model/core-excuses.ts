/** The excuses that only the core's apps need, since those filter, refuse, wait and read streams. */
import { isSigned } from '../tables/core.ts';
import { wasDurable } from './core-reach.ts';
import type { Excuse } from './excuses.ts';
import type { Duty } from './gaps.ts';
import type { Report } from './phone.ts';
import { reportsAbout, reportsOn, unspent } from './reports.ts';

const hasBlockedSigner = ({ ledger, reader, message }: Duty): boolean =>
  isSigned(ledger.settings) && reader.policies(message.tick).some(({ blocked }) => blocked.includes(message.by));

export const CORE_EXCUSES = {
  declined: {
    class: 'choice',
    isCore: true,
    manual: 'The message is still forwarded, and the next one goes on.',
    applies: ({ reader, message }) => reader.declined.has(message),
  },
  unaccepted: {
    class: 'choice',
    isCore: true,
    manual: 'The message is not forwarded, and the next one goes on.',
    applies: ({ message }, { phones }) => phones.some(({ unaccepted }) => unaccepted.has(message)),
  },
  'refused-by-schema': {
    class: 'choice',
    isCore: true,
    isTold: true,
    manual: '`invalid-data`. The message is not forwarded.',
    // The event is sampled, and the first of each run comes.
    applies: ({ message }, { phones }) =>
      phones.some(
        (phone) => phone !== message.by && phone.reported(['invalid-data'], phone.refused.get(message) ?? Infinity) > 0,
      ),
  },
  'handed-back': {
    class: 'limit',
    isCore: true,
    isTold: true,
    manual: '`operator-dropped`, after a crash at the next start.',
    applies({ reader, message, counted }) {
      const reports = reportsOn(message, reader, ['operator-dropped']);
      // The event hands back only the newest, and counts all.
      const countsOlder = (one: Report): boolean =>
        one.tick > (message.holders.get(reader) ?? 0) &&
        new Set(counted.get(one)).add(message).size <= one.count - (one.lines?.length ?? 0);
      if (reports.some(({ lines }) => lines?.includes(message.number))) return true;
      // A node without a log leaves no trace of what it has had.
      return (message.holders.has(reader) || !wasDurable(reader, message.tick)) && reports.find(countsOlder);
    },
  },
  unheard: {
    class: 'choice',
    isCore: true,
    isTold: true,
    manual: 'Under `durable: false` it waits in memory, and a close hands it back in `unheard`.',
    applies: ({ reader, message }) =>
      !wasDurable(reader, message.tick) &&
      reportsOn(message, reader, ['unheard']).some(({ lines }) => lines?.includes(message.number)),
  },
  'unsaved-at-crash': {
    class: 'choice',
    isCore: true,
    manual: 'A crash then loses the message without an event.',
    applies: ({ reader, message }) => reader.crashes.some(({ delayed }) => delayed.includes(message)),
  },
  'held-refused': {
    class: 'limit',
    isCore: true,
    isTold: true,
    manual: '`held-spoilt`. The message is not sent.',
    applies: (duty) =>
      duty.message.by.refused.has(duty.message) &&
      unspent(duty, reportsOn(duty.message, duty.message.by, ['held-spoilt'])),
  },
  'other-network': {
    class: 'choice',
    isCore: true,
    isTold: true,
    manual: '`stranded` counts those of yours that nobody has, or that waited for a proxy.',
    applies: (duty) =>
      duty.ledger.settings.pass !== undefined &&
      duty.message.by.movedAt > duty.message.tick &&
      unspent(
        duty,
        reportsOn(duty.message, duty.message.by, ['stranded']).filter(
          ({ code }) => code === 'other-network' || code === 'unacknowledged',
        ),
      ),
  },
  'block-unsaved': {
    class: 'choice',
    isCore: true,
    isTold: true,
    manual: 'A connected friend may have lost its backlog meanwhile, which `stranded` counts.',
    applies(duty, { phones: [, friend] }) {
      const { ledger, message } = duty;
      const block = ledger.choices.find(
        ({ by, list, whom, isOn, isSaved, tick }) =>
          by === message.by && list === 'blocked' && whom === friend?.person && isOn && !isSaved && tick > message.tick,
      );
      const reports = block ? reportsOn(message, message.by, ['stranded'], block.tick) : [];
      return unspent(
        duty,
        reports.filter(({ code, peer }) => code === 'blocked' && peer === friend),
      );
    },
  },
  'skipped-by-hour': {
    class: 'limit',
    isCore: true,
    isTold: true,
    manual: 'If you have restarted under `pass`, the skip can take later messages too, which `stranded` counts.',
    applies(duty, { gaps }) {
      const { ledger, message } = duty;
      const reports = gaps.flatMap(({ from, to }) => {
        const wasBlocked = to.policies(0, message.tick).some(({ blocked }) => blocked.includes(from));
        return wasBlocked && from.startedAt > message.tick ? reportsAbout(duty, from, ['stranded'], to) : [];
      });
      return ledger.settings.pass !== undefined && unspent(duty, reports);
    },
  },
  'signer-blocked': {
    class: 'choice',
    isCore: true,
    manual: 'Not promised, if the message is signed',
    applies: hasBlockedSigner,
  },
  'bringer-blocked': {
    class: 'limit',
    isCore: true,
    isTold: true,
    manual: 'Arrives if it is signed. Otherwise `missed`',
    applies(duty) {
      const { ledger, reader, message } = duty;
      const isSpared =
        isSigned(ledger.settings) && reader.policies(message.tick).every(({ friends }) => friends.includes(message.by));
      // A node without a log leaves no trace of what it has had.
      const mayHaveWaited = message.holders.has(reader) || !wasDurable(reader, message.tick);
      return (
        mayHaveWaited &&
        !isSpared &&
        unspent(
          duty,
          reportsOn(message, reader, ['blocked']).filter(({ name }) => name === 'missed'),
        )
      );
    },
  },
} satisfies Record<string, Excuse>;
