/** The excuses for what must not happen, such as a repeat. Like those for duties, each quotes the manual. */
import type { Ledger, Message, PromiseName, Violation } from './ledger.ts';
import type { Phone } from './phone.ts';

interface Lapse extends Violation {
  readonly phone: Phone;
  readonly message?: Message;
  /** The phone was in the message's audience when it first read the outboxes after the writing. */
  readonly wasListed?: boolean;
}

interface LapseExcuse {
  readonly manual: string;
  readonly promises: readonly PromiseName[];
  applies(ledger: Ledger, lapse: Lapse): boolean;
}

export const LAPSE_EXCUSES: Readonly<Record<string, LapseExcuse>> = {
  'left-the-log': {
    manual: 'A message can arrive after later ones, without `missed`, if 16,384 newer ones have pushed it out',
    promises: ['order'],
    applies: ({ messages, settings: { MAX_RUMORS = Infinity } }, { message }) =>
      message !== undefined && messages.length - message.number >= MAX_RUMORS,
  },
  'own-from-quarantine': {
    manual: 'and a later update adds it again. Your handler then gets your own message.',
    promises: ['once'],
    applies: ({ settings }, { phone, message }) =>
      settings.pass !== undefined &&
      message?.mark === 'extra-line' &&
      message.by === phone &&
      !phone.handled.has(message),
  },
  'id-evicted': {
    manual: 'A message whose id was evicted may be delivered again.',
    promises: ['once'],
    applies: ({ messages, settings: { maxSeen = Infinity } }, { phone }) =>
      messages.filter(({ holders }) => holders.has(phone)).length >= maxSeen,
  },
  'listed-at-full-relay': {
    manual: 'If you then block that friend, the friend still gets the message once there is room.',
    promises: ['audience'],
    applies: ({ settings }, { wasListed }) => settings.quotaBytes !== undefined && wasListed === true,
  },
  'seeks-proxy': {
    manual: 'All messages that still seek a proxy count as one.',
    promises: ['closes', 'says-why'],
    applies: ({ settings }, { phone }) => settings.pass !== undefined && phone.screen.status.unconfirmed > 0,
  },
  'syncs-unanswered': {
    manual: "and while the device's messages leave out all friends as `unanswered`",
    promises: ['closes'],
    applies: (_, { phone: { screen, policy } }) =>
      (screen.status.unanswered ?? 0) >= Math.max(1, new Set(policy.friends.map(({ person }) => person)).size),
  },
  'introduces-again': {
    manual: "your device leaves a small introduction at the relay again after each of that friend's visits",
    promises: ['rests'],
    applies: ({ choices, beganAt }, { phone: { person } }) =>
      choices.some(
        ({ by, whom, list, tick }) => list !== 'family' && tick > beganAt && [by.person, whom].includes(person),
      ),
  },
};

/** Counts the first excuse that applies, or else breaks the promise. */
export function judgeLapse(ledger: Ledger, lapse: Lapse): void {
  const { promise, text } = lapse;
  const [name] =
    Object.entries(LAPSE_EXCUSES).find(([, one]) => one.promises.includes(promise) && one.applies(ledger, lapse)) ?? [];
  if (name === undefined) return ledger.broke(promise, text);
  ledger.port.log('EXCUSED', name, text);
  ledger.excused.set(`${promise} ${lapse.phone.name} ${lapse.message?.number}`, name);
}
