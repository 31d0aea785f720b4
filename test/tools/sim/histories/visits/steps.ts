/** The steps of a history of visits. Each returns `false` if shrinking has dropped a step that it needs. */
import { BODY_FROM_BYTES } from '../../../../../src/outbox/writing/rumor-lister.ts';
import type { Whos } from '../../../../../src/wrapper/config.ts';
import { Disk } from '../machine/disk.ts';
import { machine } from '../machine/machine.ts';
import { DAY, SECOND } from '../world.ts';
import { authorOf, offersAt } from './offer-checker.ts';
import { plantException } from './planted-exception.ts';
import { Relay, type Lie } from './relay.ts';
import { settle } from './settle.ts';
import type { Town } from './town.ts';
import { LABEL } from './trust-log.ts';
import { Visitor } from './visitor.ts';

export type Run<Args> = (town: Town, args: Args) => Promise<false | void>;
type Whom = { whom: string };

const pairOf = (one: Visitor, other: Visitor): string => [one.person, other.person].sort().join(' ');

/** A call on a device that is online. */
export const call =
  <Args>(run: (device: Visitor, args: Args, town: Town) => false | Promise<unknown>, refusals: string[] = []) =>
  async (town: Town, args: { by: string } & Args): Promise<false | void> => {
    const device = town.online.find(({ label }) => label === args.by);
    if (device === undefined) return false;
    const work = run(device, args, town);
    if (work === false) return false;
    await town.try(device, () => device.call(work), refusals);
  };

/** A device refuses an edit while it lacks the bounds that its sibling has set. The edit has then not happened. */
export const unlessInDoubt = (edit: Promise<unknown>, cancel: () => void): Promise<unknown> =>
  edit.catch((error: { readonly value?: unknown }) =>
    error.value === 'unknown-hops' || error.value === 'unknown-labels' ? cancel() : edit,
  );

/** A call about another person's device. */
const about = <Args>(run: (device: Visitor, other: Visitor, args: Args, town: Town) => false | Promise<unknown>) =>
  call<Whom & Args>((device, args, town) => {
    const other = town.find(args.whom);
    return other !== undefined && other.person !== device.person && run(device, other, args, town);
  });

export const onVisitor =
  <Args>(run: (device: Visitor, args: Args, town: Town) => false | void | Promise<unknown>) =>
  async (town: Town, args: { by: string } & Args): Promise<false | void> => {
    const device = town.find(args.by);
    const work = device !== undefined && run(device, args, town);
    if (work === false) return false;
    await town.try(device!, async () => work);
  };

export const onRelay =
  <Args>(run: (relay: Relay, args: Args, town: Town) => false | void | Promise<unknown>) =>
  async (town: Town, args: { relay: string } & Args): Promise<false | void> => {
    const relay = town.relays.find(({ label }) => label === args.relay);
    const work = relay !== undefined && run(relay, args, town);
    if (work === false) return false;
    await town.try(relay!, async () => work);
  };

const VISITS = {
  add: (async (town, { device }) => void town.visitors.push(new Visitor(town, device))) as Run<{ device: string }>,
  come: onVisitor<object>((device) => device.node === undefined && device.start()),
  leave: onVisitor<object>((device) => device.node !== undefined && device.stop()),
  settle,
};

const MESSAGES = {
  say: call<{ n: number; bytes?: number }>((device, { n, bytes = 0 }, town) => {
    const line = town.lines.begin(device, `line ${n}`, bytes >= BODY_FROM_BYTES);
    return device.app
      .publish('line', { text: line.text, ballast: '.'.repeat(bytes) })
      .then(() => (line.isSaved = true));
  }),
  offer: call<{ id: number; n: number; bytes?: number }>((device, { n, bytes = 0, ...args }, town) => {
    const [id, text] = [`${device.person} ${args.id}`, `offer ${n}`];
    const version = town.offers.begin(device, id, text);
    const edit = device.app.publish('offer', { id, text, ballast: '.'.repeat(bytes) });
    const saved = edit.then(() => (version.isSaved = true));
    return unlessInDoubt(saved, () => town.offers.cancel(id, version));
  }),
  withdraw: call<{ id: number }>(async (device, args, town) => {
    const id = `${device.person} ${args.id}`;
    const version = town.offers.begin(device, id, undefined);
    version.isSaved = await device.app.withdraw('offer', id);
    if (!version.isSaved) town.offers.cancel(id, version);
  }),
  hide: call<{ id: string }>((device, { id }, town) => {
    const offer = offersAt(device).find(({ data, isMine }) => data.id === id && !isMine);
    if (offer !== undefined) town.offers.hidden.add(`${device.label} ${id}`);
    return offer !== undefined && device.app.remove(offer.address);
  }),
  /** Answers an offer, or the reply with this text. */
  answer: call<{ to: string; n: number }>((device, { to, n }, town) => {
    const offer = offersAt(device).find(({ data, isMine }) => data.id === to && !isMine);
    const reply = device.app.replies().find(({ data, isMine }) => data.text === to && !isMine);
    const earlier = town.offers.answers.get(to);
    const address = (offer ?? reply)?.address;
    if (address === undefined) return false;
    const text = `answer ${n}`;
    const answer = { by: device, to: earlier?.by.person ?? authorOf(to), offer: earlier?.offer ?? to };
    town.offers.answers.set(text, answer);
    return device.app
      .reply(address, 'answer', { text, ballast: '' })
      .then((sent) => Object.assign(answer, { address: sent }));
  }),
  addToList: call<{ n: number; bytes?: number }>((device, { n, bytes = 0 }, { added, step }) =>
    device.list === undefined
      ? false
      : device.list.app.call.add(`entry ${n}`.padEnd(bytes)).then(() => added.set(`entry ${n}`, { by: device, step })),
  ),
};

const TRUST = {
  /** `by` makes an invite and leaves, unless the two meet. Then `whom` redeems it. */
  befriend: (async (town, { by, whom, together }) => {
    const [inviter, guest] = [town.find(by), town.find(whom)];
    if (inviter === undefined || guest === undefined || inviter.isRemoved || guest.isRemoved) return false;
    await town.try(inviter, async () => {
      if (inviter.node === undefined) await inviter.start();
      if (town.isEveryday) await town.pass(2 * SECOND);
      const link = await inviter.call(inviter.node!.pals.invite({ ttlMs: 30 * DAY }));
      town.inviters.set(link, inviter);
      if (together !== true) await inviter.stop();
      if (guest.node === undefined) await guest.start();
      guest.node!.pals.redeem(link, { wait: true }).catch(() => undefined);
      await machine.time.pass(SECOND);
      const isFirst = town.trust.since(inviter, 'isAdded', guest) < 0 || together === true;
      if (guest.node !== undefined && isFirst && !town.trust.wasBlocked(inviter, guest))
        town.friendships.add(pairOf(inviter, guest));
    });
    return undefined;
  }) as Run<{ by: string; together?: boolean } & Whom>,
  configure: call<{ tell?: Whos; hear?: Whos }>(({ app }, { tell, hear }) =>
    app.configure({ ...(tell && { tell }), ...(hear && { hear }) }),
  ),
  label: about(({ node }, { id }) => {
    const { pals } = node!;
    return pals.targets().includes(id) && pals[pals.targets(LABEL).includes(id) ? 'part' : 'meet'](id, [LABEL]);
  }),
  block: about((device, other, _, town) => {
    const { pals } = device.node!;
    town.friendships.delete(pairOf(device, other));
    return pals[pals.blocked().includes(other.id) ? 'unblock' : 'block'](other.id);
  }),
  /** Drops a friend, or adds a former one again. */
  part: about((device, other, _, town) => {
    const { pals } = device.node!;
    if (town.trust.since(device, 'adds', other) < 0) return false;
    town.friendships.delete(pairOf(device, other));
    return pals[pals.targets().includes(other.id) ? 'part' : 'meet'](other.id);
  }),
  link: onVisitor<{ device: string }>((by, { device }, town) => {
    if (by.node === undefined || by.isRemoved || by.disk.crash !== undefined || town.find(device)) return false;
    if (town.isEveryday && !by.relays.some(({ isGood }) => isGood)) return false;
    const linked = new Visitor(town, device);
    linked.inherited = new Set(town.mutualsOf(by));
    linked.keepers = by.keepers;
    town.visitors.push(linked);
    return by.call(by.node.me.link({ confirm: () => true })).then((link) => linked.start({ link }));
  }),
  remove: call<Whom>((by, { whom }, town) => {
    const lost = town.find(whom);
    if (by.isRemoved || by.disk.crash || lost === by || !by.node!.me.devices.some(({ id }) => id === lost?.id))
      return false;
    lost!.isRemoved = true;
    return by.node!.me.remove(lost!.id, { now: true });
  }),
};

export const FAULTS = {
  kill: onVisitor<object>((device) => device.node !== undefined && device.kill()),
  crashAtWrite: onVisitor<{ writes: number; isWritten: boolean }>((device, { writes, isWritten }) => {
    if (device.node === undefined) return false;
    device.disk.crash = { writesLeft: writes, isWritten, kill: () => device.kill() };
    return undefined;
  }),
  throwOnce: (async (town, { calls }) => plantException(calls, () => town.count('due.exception'))) as Run<{
    calls: number;
  }>,
  copyDisk: onVisitor<object>((device) => device.node === undefined && void (device.copy = new Disk(device.disk))),
  putCopyBack: onVisitor<object>((device, _, town) => {
    if (device.node !== undefined || device.copy === undefined) return false;
    device.disk = new Disk(device.copy);
    device.restoredStep = town.step;
    town.mayLose = true;
    return undefined;
  }),
  /** Everybody is away. */
  absence: (async (town, { days }) => {
    for (const device of town.online) await town.try(device, () => device.stop());
    machine.time.jump(days * DAY);
    // An invite that its inviter has not accepted yet may expire.
    const accepted = town.visitors.flatMap((one) =>
      town.visitors
        .filter((other) => town.trust.now(one, 'adds', other) && town.trust.now(other, 'adds', one))
        .map((other) => pairOf(one, other)),
    );
    for (const pair of town.friendships) if (!accepted.includes(pair)) town.friendships.delete(pair);
    town.mayLose ||= town.nowMs > 30 * DAY;
  }) as Run<{ days: number }>,
  addRelay: (async (town, { relay: label, quotaBytes }) => {
    const relay = new Relay(town, label);
    town.relays.push(relay);
    relay.quotaBytes = quotaBytes ?? relay.quotaBytes;
    town.mayLose ||= quotaBytes !== undefined;
    await town.try(relay, () => relay.start());
  }) as Run<{ relay: string; quotaBytes?: number }>,
  /** Kills a relay, or starts it again. */
  switchRelay: onRelay<object>((relay) => (relay.node === undefined ? relay.start() : relay.kill())),
  backUpRelay: onRelay<object>((relay) => void (relay.copy = new Disk(relay.disk))),
  /** The relay returns to its backup, or to an empty disk. */
  resetRelay: onRelay<{ toBackup: boolean }>((relay, { toBackup }, town) => {
    relay.kill();
    relay.disk = new Disk(toBackup ? relay.copy : undefined);
    town.hasRelayForgotten = true;
    town.relayFailed();
    return relay.start();
  }),
  lie: onRelay<{ lie?: Lie }>((relay, { lie }, town) => {
    relay.lie = lie;
    town.mayLose ||= lie !== undefined;
    town.hasRelayDropped ||= lie === 'withhold' || lie === 'garble';
    town.relayFailed();
  }),
};

export const COMMON_STEPS = { ...VISITS, ...MESSAGES, ...TRUST, ...FAULTS };
