/**
 * Why a duty may stay unmet. An excuse covers one message at one reader, and quotes the sentence of the manual that
 * allows it. The first that applies is counted.
 */
import { DAY, type Person } from '../history.ts';
import {
  hasUploadedEnd,
  inherits,
  isLaterThanBackup,
  isUnknown,
  leavesTrace,
  lostCarriers,
  lastMeeting,
  lastUnlabelling,
  mayCarry,
  mayHaveLeftLog,
  wasCheated,
} from './circumstances.ts';
import { CORE_EXCUSES } from './core-excuses.ts';
import { mayApply, type Classified } from './excuse-classes.ts';
import { isAudited, isStranded, lacksCount } from './stranded.ts';
import { endsOf, gapsOn, haveMet, isFlood, type Duty, type Gap } from './gaps.ts';
import type { Message } from './ledger.ts';
import { lists, type Phone, type Report } from './phone.ts';
import { hopsOn, lackAddresses, openWays, policiesOf, type Way } from './reach.ts';
import {
  counting,
  isBeyondLimit,
  isNamed,
  isOneOf,
  isUnanswered,
  isUnfollowed,
  mayBeUnknown,
  reportsAbout,
  reportsOn,
  type Cause,
  unspent,
  wasSwept,
} from './reports.ts';

interface Place {
  readonly way: Way;
  /** Those of the people on the way. */
  readonly phones: readonly Phone[];
  readonly gaps: readonly Gap[];
}

export interface Excuse extends Classified {
  /** @returns a report, if the duty uses one of its count */
  applies(duty: Duty, place: Place): boolean | Report | undefined;
}

/** More than a call takes in a log beside its text. */
const CALL_OVERHEAD_BYTES = 400;
/** Of a log, for the calls of devices that are no friends, such as a removed one. */
const STRANGER_SHARE = 0.75;

const isLine = ({ message }: Duty): boolean => message.kind === 'line';
const isItem = ({ promise, message }: Duty): boolean => promise === 'arrives' && message.kind === 'item';
const isReply = ({ message }: Duty): boolean => message.kind === 'reply';
const hasQuit = ({ ledger }: Duty, way: Way): boolean =>
  way.some((person) => ledger.phonesOf(person).every(({ isLost }) => isLost));
/** Whether a device lacks its friend's present one, and has since been told that it has added an earlier one. */
const hasAddedObsolete = (phone: Phone, friend: Phone): boolean =>
  !phone.policy.friends.includes(friend) &&
  phone.reports.some(
    ({ name, peer, tick }) => name === 'pal-obsolete' && peer?.person === friend.person && tick > peer.lostAt,
  );

/** Whether the author has put a line into a working outbox for this device's person, and had no link to them. */
function waitsInOutbox({ ledger, message: { by, tick }, reader }: Duty, phone: Phone): boolean {
  const { noOutbox, pass } = ledger.settings;
  const hasMet = by.reports.some(
    ({ name, peer, tick: at }) =>
      name === 'link-up' && peer?.person === phone.person && at > (by.starts.findLast((start) => start < tick) ?? 0),
  );
  const isFriend = by.policies(tick).every((policy) => lists(policy, 'friends', phone.person));
  const isPlain = !noOutbox && !pass && ledger.relayChangedAt === 0 && !by.isLost;
  return isPlain && phone === reader && phone.person !== by.person && isFriend && !hasMet;
}

const ROWS = {
  ...CORE_EXCUSES,
  'pushed-out': {
    class: 'limit',
    isTold: true,
    manual: 'While nobody has listened, `unheard` reports the drops each time that their number doubles',
    applies: ({ ledger: { settings }, reader, message, counted }) =>
      (settings.maxUnread ?? settings.maxUnreadBytes) !== undefined &&
      reportsOn(message, reader, ['unheard']).find((one) => new Set(counted.get(one)).add(message).size <= one.count),
  },
  'reply-not-sent': {
    class: 'limit',
    manual: 'An own reply has a `state`: `waiting`, `left` or `failed`.',
    isTold: true,
    applies: ({ ledger, message }) =>
      (message.by.isLost ? ledger.phonesOf(message.by.person) : [message.by]).some(({ screen }) =>
        screen.replies.some((one) => one.message === message && one.state === 'failed'),
      ),
  },
  unanswered: {
    class: 'limit',
    manual: 'Two friends who have both restored a backup may not find each other.',
    isTold: true,
    applies({ ledger }, { gaps }) {
      // A device that a restored one has linked does not name the friend itself.
      const andRestored = (phone: Phone): readonly Phone[] =>
        ledger.living.filter((one) => one === phone || (one.person === phone.person && one.backedUpAt));
      const ends = gaps.flatMap(({ from, to }) => andRestored(to).map((one) => ({ from, to: one })));
      const hasLost = ({ person }: Phone): boolean => ledger.phonesOf(person).some(({ isLost }) => isLost);
      return isUnanswered([...gaps, ...ends], (...pair) => pair.every(hasLost));
    },
  },
  'swept-for-good': {
    class: 'limit',
    manual: 'Later ones are deleted by the local clock.',
    isTold: true,
    applies: (duty, { gaps }) =>
      endsOf(duty, gaps).some((phone) =>
        duty.ledger.versions(duty.since.key).some((one) => wasSwept(one, phone, duty.since.tick)),
      ),
  },
  'not-followed': {
    class: 'limit',
    manual: 'Those of strangers are left out first, and those of friends last.',
    isTold: true,
    applies: (duty, { gaps }) => gaps.some((gap) => isUnfollowed(duty, gap)),
  },
  'item-evicted': {
    class: 'limit',
    manual: 'An outbox brings each version once, so there an evicted item returns only with its next version.',
    isTold: true,
    applies: (duty, { gaps }) =>
      isItem(duty) &&
      (endsOf(duty, gaps).some(({ evicted }) => evicted.has(duty.message.key)) ||
        isNamed(duty, gaps, ['item-quota', 'tombstones']) ||
        counting(duty, gaps, 'quarantine-full')),
  },
  'route-evicted': {
    class: 'limit',
    manual: 'Beyond that, the oldest tombstones and routes go with the event `evicted`',
    isTold: true,
    applies(duty, { gaps }) {
      const { message, reader } = duty;
      if (isFlood(duty)) return false;
      // A reply that has reached its person needs no route.
      const isHome = [...message.holders.keys()].some(({ person, isLost }) => person === reader.person && !isLost);
      if (isReply(duty) && isHome) return isNamed(duty, gaps, ['hidden-replies']);
      return (
        isNamed(duty, gaps, ['hidden-replies', 'reply-routes', 'expired-replies', 'tombstones']) ||
        counting(duty, gaps, 'evicted')
      );
    },
  },
  blocked: {
    class: 'choice',
    isCore: true,
    manual: '`stranded`, at the unblock',
    // An item or a call is due again after the unblock, and an ending passes a block.
    applies(duty, { way }) {
      const { ledger, since, promise, message } = duty;
      const from = promise === 'arrives' && /item|entry/.test(message.kind) ? Infinity : since.tick;
      const hasBlocked = (person: Person): boolean =>
        policiesOf(ledger, person, from).some((policy) => way.some((other) => lists(policy, 'blocked', other)));
      return promise === 'arrives' && duty.source === undefined && way.some(hasBlocked) && !lacksCount(duty, way);
    },
  },
  unblocked: {
    class: 'limit',
    isOfOutbox: true,
    manual: 'A skip that cannot tell the earlier messages from the later ones takes both, and an event counts them.',
    isTold: true,
    applies: (duty, { way, gaps }) =>
      isLine(duty) &&
      // A subscriber says when it has unblocked, while envelopes have no times.
      duty.ledger.settings.noOutbox !== true &&
      hopsOn(way).some(([from, to]) =>
        policiesOf(duty.ledger, to, lastMeeting(duty, from, to)).some((policy) => lists(policy, 'blocked', from)),
      ) &&
      unspent(
        duty,
        gaps.flatMap(({ from, to }) => [
          ...reportsAbout(duty, to, ['unblocked'], from),
          ...reportsAbout(duty, from, ['stranded'], to),
        ]),
      ),
  },
  barred: {
    class: 'choice',
    isCore: true,
    manual: 'When `tell` or a block bars a pal, online or not, its backlog is dropped',
    applies: (duty, { way }) =>
      isLine(duty) &&
      duty.source === undefined &&
      !openWays(duty.ledger, duty.message, duty.reader, duty.message.tick, Infinity, true).some(
        (open) => open.join() === way.join(),
      ) &&
      !lacksCount(duty, way),
  },
  'not-yet-mutual': {
    class: 'choice',
    isOfOutbox: true,
    manual: 'A friend who has dropped you has no backlog until your node hears that it has added you again.',
    applies: (duty, { way }) =>
      isLine(duty) &&
      hopsOn(way).some(
        ([from, to], hop) =>
          duty.ledger.choices.some(
            ({ by, list, whom, tick }) =>
              list === 'friends' && by.person === to && whom === from && tick > lastMeeting(duty, from, to),
          ) &&
          // A run has one event for each such friend.
          (hop > 0 || !isAudited(duty) || isStranded(duty, way, 0)),
      ),
  },
  'taken-back-unlogged': {
    class: 'limit',
    isOfOutbox: true,
    isTold: true,
    manual: 'After a take-back, it also has those that the log has dropped, forwards among them.',
    applies: (duty, { gaps }) =>
      unspent(
        duty,
        gaps
          .filter(({ from }) => mayHaveLeftLog(duty, from, from.changedClosedAt))
          .flatMap(({ from, to }) =>
            reportsAbout(duty, from, ['stranded'], to).filter(
              ({ code, tick }) => code === 'unacknowledged' && tick > from.changedClosedAt,
            ),
          ),
      ),
  },
  'new-device': {
    class: 'inherent',
    manual:
      'A further device gets no message that has left its sender for good before the sender hears of that device.',
    applies: (duty, { phones, way }) =>
      isLine(duty) &&
      phones.some(
        (phone) =>
          phone !== duty.message.by &&
          !inherits(duty, way, phone) &&
          !waitsInOutbox(duty, phone) &&
          mayCarry(duty, phone) &&
          phone.bornAt > duty.ledger.beganAt &&
          isUnknown(duty, phone, phones),
      ),
  },
  'carrier-removed': {
    class: 'limit',
    manual: 'They get `missed` for its plain messages that they had not read.',
    isTold: true,
    applies: (duty, { phones }) =>
      lostCarriers(duty, phones).length > 0 &&
      unspent(
        duty,
        phones.flatMap((phone) => reportsOn(duty.message, phone, ['device-removed'])),
      ),
  },
  'carrier-lost': {
    class: 'inherent',
    manual:
      'A further device gets no message that has left its sender for good before the sender hears of that device.',
    applies: (duty, { phones, way }) => lostCarriers(duty, phones).some((lost) => !leavesTrace(duty, way, lost)),
  },
  'writer-lost': {
    class: 'inherent',
    manual: 'Their apps and yours neither hear nor tell it, under any policy.',
    applies({ ledger, message, promise }) {
      const { by, kind, tick, holders } = message;
      const survives = [...holders.keys()].some(
        ({ isLost, person }) => !isLost && (person === by.person || kind === 'withdrawal'),
      );
      const isKeptForBackup =
        kind === 'withdrawal' &&
        by.successor?.isLost === false &&
        ledger.relayChangedAt < tick &&
        by.syncs.some((at) => at > tick);
      return by.isLost && promise !== 'can-withdraw' && !survives && !isKeptForBackup;
    },
  },
  'relay-and-writer-lost': {
    class: 'inherent',
    manual: 'A restored device cannot tell that the relay has returned to an earlier copy of its data',
    applies: ({ ledger, since: { kind, by, tick } }) =>
      kind === 'item' &&
      (by.successor?.backedUpAt ?? Infinity) < tick &&
      ledger.relayRollbacks.some((at) => at > tick && at < by.lostAt && by.syncs.every((sync) => sync < at)),
  },
  'carrier-quit': {
    class: 'inherent',
    manual: 'her question waits until Bob opens the app, and never arrives if he has stopped using it',
    // A direct copy goes only to the devices that have signed.
    applies: (duty, { way }) =>
      hasQuit(duty, duty.ledger.settings.direct && duty.message.about?.by.isLost === false ? way.slice(0, 1) : way),
  },
  'old-copy': {
    class: 'inherent',
    manual:
      'A device that returns to an earlier copy of its directory loses the later messages that it had read or had yet to send',
    applies: ({ message, since, ledger, reader }, { gaps }) =>
      [message.by, ...endsOf({ reader }, gaps)].some(({ rolledBackAt }) =>
        [
          message,
          message.about,
          since,
          ...ledger.versions(message.key),
          since.isForFamily && lastUnlabelling(ledger, since.by),
        ].some((one) => one && one.tick > ledger.beganAt && one.tick < rolledBackAt),
      ),
  },
  'relay-withheld': {
    class: 'inherent',
    manual: "It can withhold the newest envelopes unnoticed until the writer's next one, and for good any item",
    applies: (duty, { gaps }) =>
      gaps.some((gap) => wasCheated(duty, gap)) ||
      isUnanswered(
        gaps,
        (phone, friend) => !friend.policy.friends.includes(phone) && friend.cheatedAt.some((at) => at > phone.bornAt),
      ),
  },
  'concurrent-withdrawal': {
    class: 'choice',
    manual: 'A withdrawal beats an edit on a device that has not heard of it.',
    applies: ({ ledger, message, promise }) =>
      promise === 'arrives' &&
      ledger
        .versions(message.key)
        .some((one) => one.kind === 'withdrawal' && one.by !== message.by && !message.replaces.has(one)),
  },
  'held-spoilt': {
    class: 'limit',
    manual: 'and are gone: some that waited for a proxy',
    isTold: true,
    applies: (duty) =>
      duty.message.mark === 'extra-post' && unspent(duty, reportsOn(duty.message, duty.message.by, ['held-spoilt'])),
  },
  'unknown-to-accept': {
    class: 'limit',
    isTold: true,
    isCore: true,
    manual: 'With `accept` it is not forwarded, which the update reports with `dropped`.',
    applies: (duty, { phones }) =>
      mayBeUnknown(duty) &&
      phones.some(
        (phone) =>
          phone !== duty.message.by &&
          phone !== duty.reader &&
          reportsOn(duty.since, phone, ['not-forwarded']).length > 0,
      ),
  },
  unrecovered: {
    class: 'limit',
    manual:
      'a restored device cannot edit or withdraw the items that are newer than its backup, and loses the answers to later questions',
    isTold: true,
    applies: (duty, { phones }) =>
      !isLine(duty) && phones.some((phone) => phone.reports.some(isAboutItems) && isLaterThanBackup(duty, phone)),
  },
  'added-lost-device': {
    class: 'limit',
    isTold: true,
    manual: 'After the relay has moved, a former friend may not find your restored phone.',
    applies: ({ ledger }, { gaps }) =>
      ledger.relayChangedAt > 0 &&
      gaps.some(
        ({ from, to }) =>
          to.reports.some((one) => isOneOf(one, ['former-friend', 'friends'])) &&
          from.policy.friends.every((one) => one.person !== to.person || one.isLost),
      ),
  },
  'added-obsolete': {
    class: 'limit',
    isTold: true,
    manual: 'An old id can lead to a removed device.',
    applies: (_, { gaps }) => gaps.some(({ from, to }) => hasAddedObsolete(from, to) || hasAddedObsolete(to, from)),
  },
  'no-address': {
    class: 'choice',
    manual: "If your node does not know the peer's address yet, use an `invite` instead.",
    applies: ({ ledger }, { gaps }) => gaps.some(({ from, to }) => lackAddresses(ledger, from, to)),
  },
  'stored-unsigned': {
    class: 'limit',
    manual: '**Updated devices hide the unsigned ones**, also their own',
    isTold: true,
    applies: ({ ledger, since, reader }) =>
      ledger.versions(since.key).some((one) => one.isUnsigned) &&
      (reader === since.by ? [reader] : ledger.phones).some(
        (phone) => reportsOn(since, phone, ['stored-unsigned', 'not-signed']).length > 0,
      ),
  },
  'wrong-date': {
    class: 'inherent',
    manual: 'An item that is published while the clock is wrong keeps that date.',
    // A date can keep a version and its replies from a reader. It does not stop a withdrawal.
    applies: ({ ledger, since, message, promise }) =>
      (promise === 'arrives' || message.kind === 'item') &&
      ledger.versions(since.key).some(({ kind, isMisdated }) => kind === 'item' && isMisdated),
  },
  'ending-shed': {
    class: 'limit',
    manual: 'An outbox that is at its size limit can also give up a withdrawal',
    isTold: true,
    applies(duty, { gaps }) {
      const { ledger, promise, since, message } = duty;
      // An own device also needs the item's key.
      const trims = gaps.flatMap(({ from, to }) =>
        reportsOn(from.person === to.person ? since : message, from, ['size']),
      );
      return promise !== 'arrives' && ledger.settings.MAX_CHAIN_BYTES !== undefined && unspent(duty, trims);
    },
  },
  'call-detour': {
    class: 'inherent',
    manual: 'A detour costs hops, and only a copy by a shorter path gives them back.',
    applies: ({ message: { kind, by, holders }, reader }) =>
      kind === 'entry' &&
      by.isLost &&
      by.person !== reader.person &&
      ![...holders].some(([phone, tick]) => phone.person === by.person && !phone.isLost && tick < by.lostAt),
  },
  'kept-from-them': {
    class: 'fault',
    manual: 'They get none of the items that you had kept from them, until you edit those.',
    isTold: true,
    applies: (duty, { way }) =>
      isItem(duty) &&
      duty.ledger
        .phonesOf(duty.message.by.person)
        .some((phone) => reportsOn(duty.message, phone, ['trust', 'old-trust']).length > 0) &&
      duty.ledger.choices.some(
        ({ by, whom, list, isOn }) =>
          by.isLost && by.person === way[0] && whom === way[1] && isOn === (list === 'blocked'),
      ),
  },
  'ending-lost': {
    class: 'limit',
    manual: 'A reader can keep an item whose withdrawal was waiting on a lost device.',
    isTold: true,
    applies(duty, { phones }) {
      const { ledger, promise, reader, since } = duty;
      const [end = since] = since.isForFamily ? [] : ledger.successors(since);
      // A label that returns after the withdrawal no longer shares the item.
      const endedAt = ledger.successors(since).find(({ kind }) => kind === 'withdrawal')?.tick ?? Infinity;
      const isShared = [endedAt, Infinity].every((at) => openWays(ledger, since, reader, at, at).length > 0);
      const hadIt = (phone: Phone): boolean =>
        phone.isLost && phone.lostAt > end.tick && phone.person !== reader.person && since.holders.has(phone);
      const isInherited = ({ successor, person }: Phone): boolean =>
        successor !== undefined && (person === since.by.person || since.holders.has(successor));
      // Only the lost device's friends get the event.
      const isTold = (lost: Phone): boolean =>
        !hasUploadedEnd(duty, lost) ||
        phones.some(
          (next) =>
            next.person !== lost.person &&
            reportsOn(since, next, ['missed'], lost.lostAt).some(({ peer }) => peer === lost),
        );
      return (
        promise !== 'arrives' &&
        promise !== 'can-withdraw' &&
        phones.some((phone) => hadIt(phone) && !(isShared && isInherited(phone)) && isTold(phone))
      );
    },
  },
  'reply-not-kept': {
    class: 'limit',
    manual:
      'A reply that waited for a lost device does not reach its successor if the forwarder has no room to keep it',
    isTold: true,
    applies: (duty, { phones, gaps }) =>
      isReply(duty) &&
      phones.some(({ isLost }) => isLost) &&
      isNamed(duty, gaps, ['replies-for-new-device', 'replies-of-lost-device']),
  },
  'parted-unanswered': {
    class: 'inherent',
    manual: 'Withdrawals and replies may then not pass between Bob and the new phone.',
    applies(duty, { way, phones }) {
      const { ledger, promise } = duty;
      const missesDevice = (person: Person, of: Person): boolean =>
        phones.some(
          (phone) =>
            phone.person === of && !policiesOf(ledger, person, 0).some(({ friends }) => friends.includes(phone)),
        );
      const partings = ledger.choices.filter(
        ({ by, whom, list, isOn }) => list === 'friends' && !isOn && way.includes(by.person) && way.includes(whom),
      );
      const isPoke = isReply(duty) || (promise !== 'arrives' && promise !== 'can-withdraw');
      return isPoke && partings.some(({ by, whom }) => missesDevice(whom, by.person) || missesDevice(by.person, whom));
    },
  },
  'former-address-expired': {
    class: 'limit',
    isTold: true,
    manual: 'Without an outbox, a withdrawal may not reach a former friend.',
    applies: ({ ledger, promise, message }, { gaps }) =>
      promise !== 'arrives' &&
      ledger.settings.noOutbox === true &&
      ledger.port.nowMs() - message.atMs > DAY &&
      gaps.some(
        ({ from, to }) =>
          from.screen.status.unconfirmed > 0 &&
          !lists(from.policy, 'friends', to.person) &&
          !lists(to.policy, 'friends', from.person),
      ),
  },
  'item-lagged': {
    class: 'limit',
    manual: 'Beyond it, the app loses the oldest, and `lagged` counts them.',
    isTold: true,
    applies: (duty, { gaps }) => isItem(duty) && counting(duty, gaps, 'lagged'),
  },
  'key-lost': {
    class: 'inherent',
    manual:
      "If a device is lost before your other device has got an item's key from it, nobody can withdraw that item.",
    applies: ({ promise, since: { by, holders } }) =>
      promise !== 'arrives' &&
      by.isLost &&
      by.successor === undefined &&
      ![...holders].some(([phone, tick]) => phone !== by && phone.person === by.person && tick < by.lostAt),
  },
  'both-devices-restored': {
    class: 'limit',
    manual: 'may never accept one of the new devices as hers',
    isTold: true,
    applies({ ledger }, { gaps }) {
      const isOneOfTwo = (phone: Phone): boolean => {
        const restored = ledger.living.filter((one) => one.person === phone.person && one.backedUpAt);
        return restored.length > 1 && restored.includes(phone);
      };
      // Two that do not know each other depend on their friends.
      const lacksGoBetween = ({ from, to }: Gap): boolean =>
        from.person === to.person &&
        [from, to].every(isOneOfTwo) &&
        !from.policy.own.includes(to) &&
        [from, to].some(
          ({ screen, policy, person }) =>
            screen.status.unanswered ?? policy.friends.every((one) => one.person === person),
        );
      return isUnanswered(gaps, isOneOfTwo) || gaps.some(lacksGoBetween);
    },
  },
  'needs-meeting': {
    class: 'limit',
    manual: "A friend's initial sync exceeds its outbox, and the rest comes when both are online.",
    isTold: true,
    applies: ({ ledger: { settings }, message: { kind } }, { gaps }) =>
      settings.apart === true &&
      /item|entry/.test(kind) &&
      settings.MAX_GREETING_BYTES !== undefined &&
      gaps.some((gap) => gap.to.screen[kind === 'entry' ? 'listStatus' : 'status']?.needsMeeting),
  },
  'many-friends': {
    class: 'limit',
    manual: 'drop some, since those beyond the limit can miss messages',
    isTold: true,
    applies({ ledger: { settings }, message }, { gaps }) {
      const isLeftOut = ({ from, to }: Gap): boolean =>
        settings.MAX_FRIEND_DEVICES !== undefined &&
        message.kind === 'line' &&
        reportsOn(message, from, ['stranded']).some(
          ({ code, peer }) => code === 'many-friends' && peer?.person === to.person,
        );
      return gaps.some(
        (gap) =>
          isLeftOut(gap) ||
          isBeyondLimit(gap, message.holders.get(gap.from) ?? message.tick, settings.MAX_FRIEND_DEVICES),
      );
    },
  },
  'backlog-evicted': {
    class: 'limit',
    manual: 'The friend who has been away longest loses its backlog.',
    isTold: true,
    // The backlog begins again at their next link.
    applies: ({ promise, message }, { gaps }) =>
      promise === 'arrives' &&
      gaps.some((gap) => {
        const hadAt = message.holders.get(gap.from);
        return (
          hadAt !== undefined &&
          reportsOn(message, gap.from, ['peers'], 0).some(
            ({ peer, tick }) => peer === gap.to && !haveMet(gap, Math.min(tick, hadAt), Math.max(tick, hadAt)),
          )
        );
      }),
  },
  'log-full': {
    class: 'limit',
    manual: "`incomplete` says that an object's log is too full for some calls",
    isTold: true,
    // The event holds until `complete`, and a call that does not fit holds up the later ones.
    applies({ ledger, message, reader }) {
      const { entries } = reader.screen;
      const { maxSavedBytes = Infinity, maxLogBytes = maxSavedBytes } = ledger.settings;
      const sizeOf = ({ bytes = 0 }: Message): number => bytes + CALL_OVERHEAD_BYTES;
      const logged = [...entries, ...ledger.messages.filter(({ isHandedBack }) => isHandedBack)];
      const isStranger = message.by.person !== reader.person && !reader.policy.friends.includes(message.by);
      const room = logged.reduce((left, one) => left - sizeOf(one), (isStranger ? STRANGER_SHARE : 1) * maxLogBytes);
      const waiting = ledger.messages.filter(
        (one) => one.kind === 'entry' && one.holders.has(reader) && !entries.includes(one),
      );
      return (
        message.kind === 'entry' &&
        reportsOn(message, reader, ['incomplete'], 0).length > 0 &&
        [message, ...waiting].some((one) => sizeOf(one) > room)
      );
    },
  },
  'change-dropped': {
    class: 'limit',
    manual: 'If more than 4,096 parts wait, the text that has gone longest without a part is dropped.',
    isTold: true,
    applies: ({ message }) => message.isHandedBack === true,
  },
  'too-large': {
    class: 'limit',
    isCore: true,
    manual: '`bad-rumor`. The message is not forwarded, and the sender counts it as confirmed.',
    isTold: true,
    applies: ({ ledger, message }, { gaps }) =>
      (message.bytes ?? 0) > (ledger.settings.maxPayloadBytes ?? Infinity) &&
      // The event is sampled, and the first of each run comes.
      gaps.some(
        ({ to }) =>
          reportsOn(message, to, ['too-large'], to.starts.findLast((at) => at < message.tick) ?? 0).length > 0,
      ),
  },
  poison: {
    class: 'limit',
    manual: 'A skipped reply is not listed, nor is a skipped version under `incoming`.',
    isTold: true,
    applies: (duty, { gaps }) => isItem(duty) && counting(duty, gaps, 'poison'),
  },
  'long-device-list': {
    class: 'limit',
    manual: 'Friends may not recognise your new device once your device list has more than 128 statements',
    isTold: true,
    applies: ({ ledger }, { gaps }) =>
      ledger.settings.MAX_STATEMENTS !== undefined &&
      isUnanswered(gaps, (phone, friend) => !friend.policy.friends.includes(phone)),
  },
  'block-list-full': {
    class: 'limit',
    manual: 'does not recognise your new one, even after an unblock',
    isTold: true,
    applies: ({ ledger: { settings } }, { gaps }) =>
      isUnanswered(gaps, (phone, friend) =>
        friend
          .policies(phone.bornAt)
          .some(
            (one) => one.blocked.length >= (settings.MAX_BLOCKED ?? Infinity) && lists(one, 'blocked', phone.person),
          ),
      ),
  },
  'loss-counted': {
    class: 'limit',
    isCore: true,
    manual: '`missed`, and `dropped` at the sender',
    isTold: true,
    applies: (duty, { gaps }) => (isLine(duty) || isReply(duty)) && counting(duty, gaps),
  },
  'no-proxy': {
    class: 'choice',
    isTold: true,
    manual: 'The rumor waits on disk, and the app gets the hint `no-proxy`.',
    // It can also wait at a proxy on its walk, or on a device from a backup. Its author must still see it wait.
    applies({ message: { by, holders } }, { way }) {
      const onWay = [...holders.keys()].filter(({ person }) => way.includes(person));
      return (
        onWay.every((one) => one.reported(['no-proxy'], one.startedAt) > 0) &&
        onWay.some((one) => one.person === by.person && (one.screen.status.unconfirmed ?? 0) > 0)
      );
    },
  },
  'stranger-forgotten': {
    class: 'limit',
    manual: 'Until it answers, it can miss plain messages.',
    isTold: true,
    applies: ({ message }, { gaps }) =>
      message.kind === 'line' &&
      gaps.some(({ from, to }) => {
        const earlier = (cause: Cause) =>
          reportsOn(message, from, [cause], to.bornAt).filter(({ tick }) => tick < (message.holders.get(from) ?? 0));
        return earlier('stranger-secrets').length > 0 && earlier('pal-added').every(({ peer }) => peer !== to);
      }),
  },
  'counted-by-envelope': {
    class: 'fault',
    manual: "For a friend's new device, `missed` can count batches in place of messages.",
    isTold: true,
    // Each batch uses one of the count. Two lines are in different ones if their sender has uploaded all in between.
    applies({ message, counted }, { gaps }) {
      const reports = gaps.flatMap(({ from, to }) => {
        const hadAt = message.holders.get(from) ?? Infinity;
        const hasHeard = from.reports.some(
          ({ name, peer, tick }) => name === 'pal-added' && peer === to && tick < hadAt,
        );
        const batchOf = ({ holders }: Message): unknown => from.syncs.find((at) => at > (holders.get(from) ?? 0));
        const hasRoom = (one: Report): boolean =>
          new Set([message, ...(counted.get(one) ?? [])].map(batchOf)).size <= one.count;
        return hasHeard
          ? []
          : reportsOn(message, to, ['left-outbox'], hadAt).filter((one) => one.peer === from && hasRoom(one));
      });
      return message.kind === 'line' && reports[0];
    },
  },
  'counted-before-copy': {
    class: 'inherent',
    manual: 'the `count` of `missed` can be too low by the messages that the copy lacks',
    isTold: true,
    applies({ ledger, message, counted }, { gaps }) {
      const reports = gaps.flatMap(({ from, to }) => {
        const isForgotten = (hadAt = 0): boolean => hadAt > ledger.beganAt && hadAt < from.rolledBackAt;
        const forgotten = ledger.messages.filter(({ holders }) => isForgotten(holders.get(from))).length;
        return reportsOn(message, to, ['left-outbox'], message.holders.get(from)).filter(
          (one) => one.peer === from && new Set(counted.get(one)).add(message).size <= one.count + forgotten,
        );
      });
      return message.kind === 'line' && reports[0];
    },
  },
} satisfies Record<string, Excuse>;

export type ExcuseName = keyof typeof ROWS;
const isAboutItems = (report: Report): boolean =>
  report.name === 'unrecovered' && !isOneOf(report, ['old-trust', 'stale']);

export const EXCUSES: Readonly<Record<ExcuseName, Excuse>> = ROWS;

function excuseOn(duty: Duty, way: Way): { readonly name: ExcuseName; readonly ground: true | Report } | undefined {
  const { ledger } = duty;
  const phones = ledger.phones.filter(({ person }) => way.includes(person) || ledger.settings.pass);
  const place = { way, phones, gaps: gapsOn(duty, way) };
  for (const name of Object.keys(EXCUSES) as ExcuseName[]) {
    const ground = mayApply(ledger, EXCUSES[name]) && EXCUSES[name].applies(duty, place);
    if (ground) return { name, ground };
  }
  return undefined;
}

/**
 * A flood takes every way, so each needs an excuse. Replies, endings and stems take ways that no user sees.
 * It adds the counts that it uses to `counted`.
 */
export function excuseFor(duty: Duty): ExcuseName | undefined {
  const { ways, counted, message } = duty;
  const found = ways.flatMap((way) => excuseOn(duty, way) ?? []);
  if (isFlood(duty) && found.length < ways.length) return undefined;
  for (const { ground } of isFlood(duty) ? found : found.slice(0, 1))
    if (ground !== true) counted.set(ground, new Set(counted.get(ground)).add(message));
  return found[0]?.name;
}
