/** The excuses for what must not happen, such as a repeat. Like those for duties, each quotes the manual. */
import { DAY, ITEM_LIFE_MS, SECOND } from '../history.ts';
import { isAgent, setupOf } from '../tables/core.ts';
import { MIN_APART_BYTES } from './circumstances.ts';
import { offers, wasDurable } from './core-reach.ts';
import { mayApply, type Classified } from './excuse-classes.ts';
import { itemOf, type Choice, type Ledger, type Message, type PromiseName, type Violation } from './ledger.ts';
import type { Phone, Policy, Report } from './phone.ts';
import { isOneOf, wasSwept, type Cause } from './reports.ts';
import { awaitsAnswer, awaitsConsent, waitsByConfig, waitsFor } from './waiting-lines.ts';

interface Lapse extends Violation {
  readonly phone: Phone;
  readonly message?: Message;
  /** The device that has brought the message, or should have. */
  readonly sender?: Phone | undefined;
  /** The phone was in the message's audience at some time since the writing. */
  readonly wasEverListed?: boolean;
  readonly choice?: Choice;
  /** The deliveries between the message and its echo. */
  readonly newer?: number;
  /** The phone has joined the message's topic after the writing. */
  readonly isNewcomer?: boolean;
  /** The message has used up one of the count of `Missed`. */
  readonly isCounted?: boolean;
}

interface LapseExcuse extends Classified {
  readonly promises: readonly PromiseName[];
  applies(ledger: Ledger, lapse: Lapse): boolean;
}

const BODY_LIFE_MS = 30 * DAY;
/** The write-behind syncs the journal after five seconds, and a slow disk adds its writes. */
const UNSYNCED_MS = 7 * SECOND;
const MAILBOX_STEMS = 48;
const SEEN_RETENTION_MS = 14 * DAY;

const isEchoLate = ({ settings }: Ledger, { newer = 0 }: Lapse): boolean =>
  newer >= (settings.MAX_PENDING_ECHOES ?? Infinity);

/** Whether the app has begun another run since the writing. A failed write and an exception restart it, too. */
const hasRestarted = ({ phone, message }: Lapse): boolean =>
  phone.openedAt > (message?.tick ?? Infinity) ||
  phone.reported(['store-failed', 'failed'], message?.tick ?? Infinity) > 0;

/** Such an event comes once after each start. */
const hasWarned = ({ reports, startedAt }: Phone, cause: Cause): boolean =>
  reports.some((one) => one.tick > startedAt && isOneOf(one, [cause]));

const trusts = ({ policy }: Phone, other: Phone): boolean =>
  policy.friends.includes(other) && !policy.blocked.includes(other);

/** Its status names the friends who do not know it, or it has no friend. */
const isToldOfIsolation = ({ screen, policy, person }: Phone): boolean =>
  screen.status.unanswered !== undefined || policy.friends.every((one) => one.person === person);

/** Whether a device has visited with a friend on its list, then the friend, and then the device, before this tick. */
function haveTakenTurns(phone: Phone, friend: Phone, before: number): boolean {
  const askedAt = phone.syncs.find((at) => phone.policies(at).every(({ friends }) => friends.includes(friend)));
  const answeredAt = friend.syncs.find((at) => at > (askedAt ?? Infinity)) ?? Infinity;
  return phone.syncs.some((at) => at > answeredAt && at < before);
}

const isToldOfBody = (reader: Phone, { tick }: Message): boolean =>
  reader.screen.status.heldUp !== undefined || reader.reported(['missed'], tick) > 0;

/** A forwarder lists the body that the author has uploaded, which only the author keeps at the relay. */
function mayHoldUp(ledger: Ledger, message: Message, sender: Phone, reader: Phone): boolean {
  const { kind, by, bytes = 0, holders, tick, atMs } = message;
  if (!holders.has(sender) || (kind !== 'item' && bytes < MIN_APART_BYTES)) return false;
  // By then, the reader's seen-set has forgotten the message, too.
  if (by !== sender && ledger.port.nowMs() - atMs > BODY_LIFE_MS) return true;
  return (
    !holders.has(reader) && by !== sender && (tick < ledger.relayChangedAt || by.reported(['keeper-refused'], tick) > 0)
  );
}

export const LAPSE_EXCUSES: Readonly<Record<string, LapseExcuse>> = {
  'forwarded-late': {
    class: 'inherent',
    isCore: true,
    manual: 'The friend forwards it only once a shorter way brings it again',
    promises: ['order'],
    applies: (_, { message, sender }) =>
      message !== undefined &&
      sender !== undefined &&
      sender.handled.has(message) &&
      sender.handled.get(message)?.person !== message.by.person &&
      sender.policies(message.tick).some(({ friends, hear }) => hear === 'anybody' || friends.includes(message.by)),
  },
  'id-evicted': {
    class: 'inherent',
    isCore: true,
    manual: 'An agent can get the message again',
    promises: ['once'],
    applies: (_, { phone, message }) => phone.seenFullAt > (message?.tick ?? Infinity),
  },
  'id-expired': {
    class: 'inherent',
    isCore: true,
    manual: 'An id is older than `limits.seenRetentionMs`',
    promises: ['once'],
    applies: ({ settings, port }, { message }) =>
      (settings.noOutbox ?? settings.outboxLater) === true &&
      message !== undefined &&
      port.nowMs() - message.atMs > SEEN_RETENTION_MS,
  },
  'rerun-after-cut': {
    class: 'inherent',
    isCore: true,
    manual: 'A handler that saved and sent nothing can run again for the messages of the last few seconds.',
    promises: ['once'],
    applies(_, { phone, message }) {
      const ranMs = (message && phone.handledQuietlyAtMs.get(message)) ?? Infinity;
      return phone.powerCuts.some(({ atMs }) => atMs >= ranMs && atMs <= ranMs + UNSYNCED_MS);
    },
  },
  'own-after-embargo': {
    class: 'inherent',
    isCore: true,
    manual: 'The author may get it, as if a friend had sent it.',
    promises: ['once'],
    applies({ settings }, lapse) {
      const { pass, noOutbox } = settings;
      const { phone, message } = lapse;
      const isStem = phone
        .policies(message?.tick ?? 0)
        .some((one) => one.isStem ?? (pass === 'stem-now' || (pass === 'stem' && noOutbox)));
      // An agent has saved its own line at the call, so a second run after a fault looks like a repeat.
      const since = message?.tick ?? 0;
      const hadFault = phone.reported(['store-failed'], since) > 0 || phone.crashes.some(({ tick }) => tick > since);
      const mayBeRerun = isAgent(setupOf(settings, phone.person)) && hadFault;
      return isStem && message?.by === phone && (!phone.handled.has(message) || mayBeRerun) && hasRestarted(lapse);
    },
  },
  'no-seen-set': {
    class: 'choice',
    isCore: true,
    manual: 'Once the app has restarted, or its log has dropped the message, the app can get it again, also its own.',
    promises: ['once'],
    applies: ({ messages, settings: { MAX_RUMORS = Infinity } }, lapse) =>
      !wasDurable(lapse.phone, lapse.message?.tick ?? 0) && (hasRestarted(lapse) || messages.length > MAX_RUMORS),
  },
  'answer-is-new': {
    class: 'choice',
    isCore: true,
    manual: 'The answer is a new message, so a reader can get both.',
    promises: ['once'],
    applies(ledger, { message }) {
      const { settings, phones } = ledger;
      const changesData = (phone: Phone): boolean =>
        setupOf(settings, phone.person).schema !== undefined || phone.policies(0).some(({ isStrict }) => isStrict);
      return phones.some(
        (phone) =>
          message?.holders.has(phone) && offers(ledger, phone, message) && (!settings.byContent || changesData(phone)),
      );
    },
  },
  'recent-again': {
    class: 'inherent',
    isCore: true,
    manual: 'The sender offers its recent messages at each subscription.',
    promises: ['order'],
    applies(_, { phone, sender, message }) {
      if (sender === undefined || message === undefined) return false;
      const lacksBacklog = ({ tell, friends }: Policy): boolean => tell === 'anybody' && !friends.includes(phone);
      const handsBack = ({ name, lines = [] }: Report): boolean =>
        name === 'operator-dropped' && lines.includes(message.number);
      const hasRefused =
        phone.refused.has(message) ||
        (!wasDurable(phone, message.tick) && phone.reports.some(handsBack)) ||
        phone.policies(message.tick).some(({ blocked }) => blocked.includes(sender));
      return hasRefused && sender.policies(message.tick).some(lacksBacklog);
    },
  },
  'answer-overtakes': {
    class: 'choice',
    isCore: true,
    manual: 'It does not travel through the log, so it can overtake the log.',
    promises: ['order'],
    applies: ({ settings, phones }, { message }) =>
      phones.some((phone) => {
        const { form, offersAll } = setupOf(settings, phone.person);
        const offersAny = (settings.byContent ?? settings.addressed ?? offersAll) !== undefined;
        return offersAny && form === 'offering' && message?.holders.has(phone);
      }),
  },
  'forgotten-by-copy': {
    class: 'inherent',
    manual: 'A device that returns to an earlier copy of its directory loses the later messages',
    promises: ['once', 'order', 'choice-holds'],
    applies({ beganAt }, { promise, phone, message, sender, choice }) {
      if (choice) return choice.tick > beganAt && choice.tick < choice.by.rolledBackAt;
      const forgetful = promise === 'order' ? sender : [phone].find((one) => one === message?.by);
      return (forgetful?.rolledBackAt ?? 0) > (message?.tick ?? Infinity);
    },
  },
  'echo-evicted': {
    class: 'limit',
    isCore: true,
    manual: 'After 16,384 newer events, the app also gets `evicted`.',
    isTold: true,
    promises: ['no-echo'],
    applies: (ledger, lapse) => isEchoLate(ledger, lapse) && hasWarned(lapse.phone, 'echoes'),
  },
  'echo-forgotten': {
    class: 'inherent',
    isCore: true,
    manual: 'The node publishes the echo as a new message.',
    promises: ['no-echo'],
    applies: isEchoLate,
  },
  'unread-too-long': {
    class: 'limit',
    manual: 'Beyond a limit the oldest go, with the event `Missed`.',
    isTold: true,
    promises: ['arrives'],
    applies: ({ settings }, { isCounted = false }) =>
      isCounted && (settings.maxUnread ?? settings.maxUnreadBytes) !== undefined,
  },
  'not-recent': {
    class: 'inherent',
    manual: 'from the last ten minutes and within limits',
    promises: ['arrives'],
    applies({ messages, settings: { MAX_RECENT = Infinity, MAX_RECENT_BYTES = Infinity } }, { message, isNewcomer }) {
      const latest = messages.slice(message?.number);
      const size = latest.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
      return isNewcomer === true && (latest.length > MAX_RECENT || size > MAX_RECENT_BYTES);
    },
  },
  'passed-out-of-order': {
    class: 'choice',
    isCore: true,
    manual: 'Each message takes its own walk and time, so no order is promised.',
    promises: ['order'],
    applies: ({ settings }) => settings.pass !== undefined,
  },
  'waits-for-proxy': {
    class: 'choice',
    manual: 'Delivery then takes hours or days, and the author must visit again.',
    promises: ['closing'],
    applies: ({ settings }, { message, sender }) => settings.pass !== undefined && message?.by === sender,
  },
  'behind-lost-body': {
    class: 'fault',
    isOfOutbox: true,
    isTold: true,
    manual: 'A large message that the relay has lost holds up later ones.',
    promises: ['closing'],
    applies: (ledger, { phone, message }) =>
      message?.kind === 'line' &&
      isToldOfBody(phone, message) &&
      (message.holders.has(phone) || (message.bytes ?? 0) >= MIN_APART_BYTES) &&
      ledger.messages.slice(0, message.number).some((one) => mayHoldUp(ledger, one, message.by, phone)),
  },
  'secret-forgotten': {
    class: 'limit',
    manual: 'One who becomes a friend is asked for the secret again.',
    isTold: true,
    promises: ['closing'],
    applies: ({ settings, beganAt }, { phone, message, sender }) =>
      settings.MAX_STRANGERS !== undefined &&
      phone.reports.some((one) => isOneOf(one, ['stranger-secrets'])) &&
      sender !== undefined &&
      sender.bornAt > beganAt &&
      !haveTakenTurns(phone, sender, message?.tick ?? Infinity),
  },
  'follows-too-many': {
    class: 'fault',
    isTold: true,
    manual: 'A device that follows 2,048 outboxes reads a further one only at its next connection',
    promises: ['closes'],
    applies: (_, { phone }) => phone.screen.status.unconfirmed === 0 && hasWarned(phone, 'outboxes'),
  },
  'answer-too-late': {
    class: 'fault',
    isTold: true,
    manual: 'After a withdrawal, `reply` can refuse to answer a reply that is still listed',
    promises: ['call-works'],
    applies(ledger, { message }) {
      if (message?.about?.kind !== 'reply') return false;
      const { atMs, key, tick } = itemOf(message);
      return (
        message.atMs > atMs + ITEM_LIFE_MS - DAY &&
        ledger.versions(key).some((one) => one.kind === 'withdrawal' && one.tick > tick)
      );
    },
  },
  'introduces-in-vain': {
    class: 'fault',
    isTold: true,
    manual: 'and for a friend whom `status.unansweredBy` names',
    promises: ['rests'],
    applies: (_, { phone }) => phone.screen.status.unanswered !== undefined,
  },
  'choice-on-lost-device': {
    class: 'inherent',
    manual: 'A change that had not reached the relay is lost with its device.',
    promises: ['choice-holds'],
    applies(ledger, { choice }) {
      if (choice === undefined || choice.tick < ledger.beganAt || !choice.by.isLost) return false;
      const { by, tick, list, isOn } = choice;
      const { successor } = by;
      if (successor === undefined) return true;
      if (!ledger.phonesOf(by.person).some(({ backedUpAt = Infinity }) => backedUpAt < tick)) return false;
      const events: readonly Cause[] = isOn === (list === 'blocked') ? ['old-trust'] : ['old-trust', 'stale'];
      const isAtRelay =
        by.syncs.some((at) => at > tick) && ledger.relayChangedAt < tick && successor.cheatedAt.length === 0;
      return successor.reports.some((one) => isOneOf(one, events)) || (!isAtRelay && ledger.settings.noOutbox !== true);
    },
  },
  'choice-about-lost-device': {
    class: 'inherent',
    manual: 'A block covers the devices that your node knows of.',
    promises: ['choice-holds'],
    applies(ledger, { choice }) {
      if (choice === undefined || choice.tick < ledger.beganAt) return false;
      const known = choice.by.policies(0, choice.tick).flatMap(({ friends }) => friends);
      const theirs = ledger.phonesOf(choice.whom);
      return theirs.some(({ isLost }) => isLost) && theirs.some((one) => !known.includes(one));
    },
  },
  'successor-unrecorded': {
    class: 'limit',
    isTold: true,
    manual: 'They get no edit or withdrawal from you until you add them again.',
    promises: ['choice-holds'],
    // Records that are over their limit lack the device list by which a friend's new phone follows the lost one.
    applies: (ledger, { phone, choice }) =>
      ledger.settings.MAX_BACKUP_BYTES !== undefined &&
      choice?.list === 'friends' &&
      choice.isOn &&
      ledger.phonesOf(choice.whom).some(({ isLost }) => isLost) &&
      phone.reports.some(({ name, code }) => name === 'unrecovered' && code === 'friends'),
  },
  'choice-withheld': {
    class: 'inherent',
    manual: 'and for good any item, large message, drop, removal of a device',
    promises: ['choice-holds'],
    applies: (_, { phone, choice }) =>
      choice !== undefined && choice.by !== phone && phone.cheatedAt.some((at) => at > choice.tick),
  },
  'quota-used-up': {
    class: 'limit',
    isTold: true,
    manual: 'No connected relay has room for the outbox, so new messages wait.',
    promises: ['closes'],
    applies: ({ settings }, { phone }) =>
      settings.quotaBytes !== undefined && phone.screen.status.isKeeperFull === true,
  },
  'edit-swept': {
    class: 'limit',
    isTold: true,
    manual: 'Later ones are deleted by the local clock.',
    promises: ['audience'],
    applies: (ledger, { message, wasEverListed }) =>
      wasEverListed === true &&
      message !== undefined &&
      [message, ...ledger.successors(message)].some((one) => wasSwept(one, one.by)),
  },
  'key-swept': {
    class: 'limit',
    isTold: true,
    manual: 'Later ones are deleted by the local clock.',
    promises: ['stays-withdrawn'],
    applies: (_, { message }) => message !== undefined && wasSwept(message, message.by),
  },
  'sent-before-copy': {
    class: 'inherent',
    manual: 'A device that returns to an earlier copy of its directory loses the later messages',
    promises: ['audience'],
    // The copy lacks a friendship or a label, which its user has not ended.
    applies: ({ choices }, { phone, message, wasEverListed }) =>
      wasEverListed === true &&
      message !== undefined &&
      message.by.rolledBackAt > message.tick &&
      !choices.some(({ by, whom, tick }) => by === message.by && whom === phone.person && tick > message.tick),
  },
  'listed-at-lying-relay': {
    class: 'inherent',
    manual: "The relay can keep what a writer has taken back, for that envelope's first audience.",
    promises: ['audience'],
    applies: (_, { phone, message, wasEverListed }) =>
      wasEverListed === true && [phone.replayedAt, ...phone.cheatedAt].some((at) => at > (message?.tick ?? Infinity)),
  },
  'choice-between-restored': {
    class: 'limit',
    isTold: true,
    manual: 'which then shares no messages and no changes of trust with the other one',
    promises: ['choice-holds'],
    applies: (_, { phone, choice }) =>
      choice?.by.backedUpAt !== undefined &&
      phone.backedUpAt !== undefined &&
      !choice.by.policy.own.includes(phone) &&
      [phone, choice.by].some(isToldOfIsolation),
  },
  'seeks-proxy': {
    class: 'limit',
    isTold: true,
    manual: 'All messages that still seek a proxy count as one.',
    promises: ['closes', 'says-why'],
    applies: ({ settings }, { phone }) => settings.pass !== undefined && phone.screen.status.unconfirmed === 1,
  },
  'lacks-proxy': {
    class: 'choice',
    isTold: true,
    manual: 'The rumor waits on disk, and the app gets the hint `no-proxy`.',
    promises: ['confirmed'],
    applies: (_, { phone }) => phone.screen.status.unconfirmed === 1 && hasWarned(phone, 'no-proxy'),
  },
  'mailbox-full': {
    class: 'limit',
    isTold: true,
    manual: "A friend's mailbox takes 48 stems of one sender, and further ones wait as unconfirmed.",
    promises: ['closes'],
    applies({ settings: { pass, MAX_MAILED = MAILBOX_STEMS }, messages }, { phone }) {
      const { unconfirmed } = phone.screen.status;
      const held = messages.filter(({ holders }) => [...holders.keys()].at(-1) === phone);
      return pass !== undefined && unconfirmed > 0 && unconfirmed <= held.length - MAX_MAILED;
    },
  },
  'awaits-answer': {
    class: 'inherent',
    isOfOutbox: true,
    isTold: true,
    manual: 'Nothing is sent until `tell` admits the pal',
    promises: ['confirmed', 'closes', 'says-why'],
    applies: (ledger, lapse) =>
      (lapse.promise === 'confirmed' || ledger.settings.core === true) && waitsFor(ledger, lapse, awaitsAnswer),
  },
  'awaits-consent': {
    class: 'choice',
    isOfOutbox: true,
    isTold: true,
    manual: 'A friend whom it refuses gets nothing, and it is asked again every 15 s.',
    promises: ['closes', 'says-why'],
    applies: (ledger, lapse) => waitsFor(ledger, lapse, awaitsConsent),
  },
  'waits-by-config': {
    class: 'choice',
    isOfOutbox: true,
    isTold: true,
    manual: '`status.unconfirmed` counts it while nobody else has a copy.',
    promises: ['closes', 'says-why', 'confirmed'],
    applies: (ledger, lapse) => ledger.settings.core === true && waitsFor(ledger, lapse, waitsByConfig),
  },
  'mailbox-full-of-replies': {
    class: 'limit',
    isTold: true,
    manual: 'An own reply has a `state`: `waiting`, `left` or `failed`.',
    promises: ['confirmed'],
    applies({ settings: { direct, MAX_MAILED = Infinity } }, { phone }) {
      const { replies, status } = phone.screen;
      const count = (state: string): number => replies.filter((one) => one.state === state).length;
      return direct === true && count('left') >= MAX_MAILED && status.unconfirmed <= count('waiting');
    },
  },
  'syncs-unanswered': {
    class: 'limit',
    isTold: true,
    manual: "and while the device's messages leave out all friends as `unanswered`",
    promises: ['closes'],
    applies: (_, { phone: { screen, policy } }) =>
      (screen.status.unanswered ?? 0) >= Math.max(1, new Set(policy.friends.map(({ person }) => person)).size),
  },
  'introduces-again': {
    class: 'inherent',
    manual: 'Her node keeps repeating the introduction, with pauses that grow from an hour to 30 days.',
    promises: ['rests'],
    // No API says whom an introduction is for, so it takes a device with which this one is not friends both ways.
    applies: (ledger, { phone }) =>
      ledger.choices.some(({ by, whom, list, tick }) => {
        if (list === 'family' || tick < ledger.beganAt || ![by.person, whom].includes(phone.person)) return false;
        const others = ledger.phonesOf(whom === phone.person ? by.person : whom);
        return others.some((other) => !other.isLost && !(trusts(phone, other) && trusts(other, phone)));
      }),
  },
};

export function excuseOfLapse(ledger: Ledger, lapse: Lapse): string | undefined {
  const rows = Object.entries(LAPSE_EXCUSES);
  return rows.find(
    ([, row]) => row.promises.includes(lapse.promise) && mayApply(ledger, row) && row.applies(ledger, lapse),
  )?.[0];
}

/** Counts the first excuse that applies, or else breaks the promise. */
export function judgeLapse(ledger: Ledger, lapse: Lapse, name = excuseOfLapse(ledger, lapse)): void {
  const { promise, text, phone, message } = lapse;
  if (name === undefined) return ledger.broke(promise, text);
  ledger.port.log('EXCUSED', name, text);
  ledger.excused.set(promise === 'closing' ? text : `${promise} ${phone.name} ${message?.number}`, name);
}
