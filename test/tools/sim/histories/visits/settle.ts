/** The last step: the relays are honest, everybody visits alone until nothing moves, and all that is due is checked. */
import { HOLD_MS } from '../../../../../src/outbox/core/read-position.ts';
import { machine } from '../machine/machine.ts';
import { MINUTE } from '../world.ts';
import { offersAt, type Shown } from './offer-checker.ts';
import { postsAt } from './posts.ts';
import { QUOTA_BYTES } from './relay.ts';
import { expectRest } from './rest.ts';
import { STAY_MS, type Town } from './town.ts';
import type { Visitor } from './visitor.ts';

export interface LastVisit extends Shown {
  readonly handled: Visitor['handled'];
  readonly list: readonly string[];
  readonly unconfirmed: number;
}

const MAX_ROUNDS = 16;

function paceOf({ passing }: Town) {
  // A request and its answer take two rounds, in which no app sees a change.
  const usual = { quietRounds: 3, stayMs: STAY_MS, pauseMs: 15 * MINUTE };
  if (passing === undefined) return usual;
  // The quiet rounds outlast `passWaitMs`. Without that, each visit outlasts an embargo.
  const { passWaitMs } = passing;
  return passWaitMs === undefined
    ? { ...usual, stayMs: MINUTE }
    : { ...usual, quietRounds: 5, pauseMs: passWaitMs / 4 };
}

interface Ending {
  /** A relay with a small quota keeps it. Then only small messages are due from a device that says so. */
  readonly staysFull?: boolean;
  /** This device stays off, and nothing is due to or from it. */
  readonly without?: string;
}

export async function settle(town: Town, { staysFull, without }: Ending): Promise<void> {
  for (const device of town.online) await town.try(device, () => device.stop());
  town.visitors = town.visitors.filter(({ label }) => label !== without);
  for (const relay of town.relays) {
    relay.lie = undefined;
    if (staysFull !== true && relay.quotaBytes < QUOTA_BYTES) {
      relay.quotaBytes = QUOTA_BYTES;
      relay.kill();
    }
    if (relay.isFilled || relay.delayMs > 0) relay.kill();
    relay.isFilled = false;
    relay.delayMs = 0;
    if (relay.node === undefined) await town.try(relay, () => relay.start());
  }
  const visits = new Map<Visitor, LastVisit>();
  const { quietRounds, pauseMs } = paceOf(town);
  let before = '';
  for (let round = 0, quiet = 0; quiet < quietRounds && town.violation === undefined; round += 1) {
    if (round === MAX_ROUNDS) return town.broke('settles', 'the devices still change each other');
    for (const device of town.visitors)
      await town.try(device, async () =>
        visits.set(device, await visit(town, device, round === 1 && town.hasRelayDropped)),
      );
    const now = JSON.stringify([town.trust.changes, ...[...visits.values()].map((one) => [one, one.handled.size])]);
    quiet = now === before ? quiet + 1 : 0;
    before = now;
    // To keep their order, small messages wait this long behind a large one that a full relay lacks.
    machine.time.jump(staysFull === true ? Math.max(pauseMs, HOLD_MS) : pauseMs);
  }
  if (town.violation !== undefined) return;
  expectFriends(town);
  town.lines.expectDue(new Map([...visits].map(([device, { handled }]) => [device, handled])));
  town.offers.expectSettled(visits);
  // Posts go stale once their forwarder has quit.
  if (!town.isDirect) town.posts.expectSettled(visits);
  town.talk.expectSettled(visits);
  for (const [device, last] of visits) expectLastVisit(town, device, last);
  if (town.hasTalk && staysFull !== true) await expectRest(town);
}

/** @param writes only a later envelope shows a reader that the relay has withheld the newest one */
async function visit(town: Town, device: Visitor, writes: boolean): Promise<LastVisit> {
  town.step += 1;
  town.log(`${device.label} visits`);
  device.isUpdated = true;
  await device.start();
  if (writes) {
    const { text } = town.lines.begin(device, `last line of ${device.label}`, false);
    await device.call(device.app.publish('line', { text, ballast: '' }));
  }
  await town.pass(paceOf(town).stayMs);
  const { handled, app, list } = device;
  device.isFull = app.status.isKeeperFull === true;
  const unconfirmed = device.isFull ? 0 : app.status.unconfirmed;
  const last = {
    handled,
    offers: offersAt(device),
    posts: town.hasPosts ? postsAt(device) : [],
    replies: app.replies(),
    list: [...(list?.texts ?? [])],
    unconfirmed,
  };
  if (JSON.stringify([device.emitted.offers, device.emitted.replies]) !== JSON.stringify([last.offers, last.replies]))
    town.broke('streams', `the streams of ${device.label} differ from its lists`);
  await device.stop();
  return last;
}

function expectFriends(town: Town): void {
  const { trust, visitors } = town;
  for (const one of visitors.filter(({ isRemoved }) => !isRemoved))
    for (const other of visitors.filter((device) => device !== one)) {
      const both = visitors.filter(({ person }) => person === one.person || person === other.person);
      if (town.hasRelayDropped || both.some(({ restoredStep }) => restoredStep >= 0)) continue;
      const pair = `${one.label} and ${other.label}`;
      const areFriends = town.friendships.has([one.person, other.person].sort().join(' '));
      const isAdded = trust.now(one, 'adds', other);
      if (areFriends && isAdded === other.isRemoved)
        town.broke('friends', `${pair} are ${isAdded ? 'still' : 'no'} friends`);
      // A device reads no outbox of somebody whom it has never added.
      const isRead = !other.isRemoved && !trust.wasBlocked(one, other) && trust.since(other, 'adds', one) >= 0;
      if (isRead && isAdded !== trust.now(other, 'isAdded', one))
        town.broke('gestures', `${pair} differ on whether the first has added the second`);
    }
}

function expectLastVisit(town: Town, device: Visitor, { list, unconfirmed }: LastVisit): void {
  const { trust, added } = town;
  if (device.isRemoved) return;
  if (unconfirmed > 0) town.broke('confirmed', `${device.label} still has ${unconfirmed} unconfirmed`);
  if (new Set(list).size < list.length) town.broke('no-repeat', `the list of ${device.label} is ${list.join()}`);
  for (const [text, { by, step }] of town.hasRelayDropped ? [] : added) {
    const areFriends = trust.now(by, 'adds', device) && trust.now(device, 'adds', by) && !trust.wasBlocked(by, device);
    if (!areFriends || by.isRemoved || by.restoredStep >= step) continue;
    town.count('due.entry');
    if (!list.includes(text)) town.broke('lists-reach', `${device.label} lacks "${text}" of ${by.label}`);
  }
}
