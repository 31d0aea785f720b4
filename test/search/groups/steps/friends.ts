/** Steps of the friend graph, of the app under `withGossip`, and of the node itself. */
import { from, lastValueFrom, toArray } from 'rxjs';
import type { GossipConfig } from '../../../../src/wrapper/config.ts';
import type { Device } from '../device.ts';
import { expectEffect, onDevice, running, type Picker } from './step.ts';

const CONFIGS: readonly [Partial<GossipConfig>, ...Partial<GossipConfig>[]] = [
  { hops: 0 },
  { hops: 1 },
  { hops: 3 },
  { hear: 'targets' },
  { tell: 'targets' },
  { hear: 'anybody', tell: 'anybody' },
  { hear: 'mutuals', tell: 'mutuals' },
  { hops: 2, pass: true },
  { tell: { label: 'family' } },
];

const hasTips = ({ tips }: Device): boolean => tips !== undefined;

function drawOther(picker: Picker, among: readonly Device[]) {
  return picker.onDevice((by) => {
    const whom = picker.pick(among.filter(({ person }) => person !== by.person));
    return whom && { whom: whom.label };
  });
}

export const FRIENDS = {
  befriend: onDevice(
    1.5,
    (picker) => drawOther(picker, picker.world.running),
    async (world, by, { whom }) => {
      const other = running(world, whom);
      if (other === undefined) return false;
      world.model.gossip.wants(by, other);
      world.model.gossip.wants(other, by);
      const link = await world.try(other, () => other.node!.pals.invite());
      if (link.is !== 'done' || by.node === undefined) return undefined;
      await world.meet(by, other, () => world.try(by, () => by.node!.pals.redeem(link.value)));
      return undefined;
    },
  ),

  /** Somebody gets a link too late. */
  redeemTakenBack: onDevice(
    0.3,
    (picker) => drawOther(picker, picker.world.running),
    async (world, by, { whom }) => {
      const other = running(world, whom);
      if (other === undefined || other.node!.pals.targets().includes(by.id)) return false;
      const { pals } = other.node!;
      world.model.gossip.wants(by, other);
      const link = await world.try(other, () => pals.invite());
      if (link.is !== 'done' || (await world.try(other, () => pals.uninvite(link.value))).is !== 'done')
        return undefined;
      expectEffect(world, other, 'uninvite', () => pals.placesLeft(link.value) === 0);
      if (by.node !== undefined && (await world.try(by, () => by.node!.pals.redeem(link.value))).is === 'done')
        world.model.broke('links-are-limited', `${by.label} redeemed a link that ${whom} had taken back`);
      if (by.node !== undefined) expectEffect(world, by, 'redeem', () => !by.node!.pals.waiting().includes(link.value));
      return undefined;
    },
  ),

  meet: onDevice(
    0.7,
    (picker) => drawOther(picker, picker.world.devices),
    async (world, by, { whom }) => {
      const [other, { pals }] = [world.find(whom), by.node!];
      if (other === undefined) return false;
      world.model.gossip.wants(by, other);
      if ((await world.try(by, () => pals.meet(other.id, ['family']))).is === 'done' && !world.model.wasCut(other))
        expectEffect(
          world,
          by,
          'meet',
          () => pals.lists().includes('family') && pals.targets('family').includes(other.id),
        );
      return undefined;
    },
  ),

  part: onDevice(
    0.5,
    (picker) => drawOther(picker, picker.world.devices),
    async (world, by, { whom }) => {
      const [other, { pals }] = [world.find(whom), by.node!];
      if (other === undefined) return false;
      if ((await world.try(by, () => pals.part(other.id))).is === 'done')
        expectEffect(world, by, 'part', () => !pals.people().some(({ devices }) => devices.includes(other.id)));
      return undefined;
    },
  ),

  block: onDevice(
    0.4,
    (picker) => {
      const args = drawOther(picker, picker.world.users);
      return args && { ...args, on: !picker.oneIn(3) };
    },
    async (world, by, { whom, on }) => {
      const [{ gossip }, other, { pals }] = [world.model, world.find(whom), by.node!];
      if (other === undefined) return false;
      gossip.beforeBlock(by, other);
      const forget = other.index % 2 === 0;
      if ((await world.try(by, () => (on ? pals.block(other.id, { forget }) : pals.unblock(other.id)))).is !== 'done')
        return undefined;
      if (on) gossip.blockedBy(by).add(other);
      expectEffect(world, by, 'block', () => pals.blocked().includes(other.id) === on);
      if (forget) expectEffect(world, by, 'block', () => pals.forgotten().includes(other.id) === on);
      return undefined;
    },
  ),

  publish: onDevice(
    4,
    (picker) => picker.onDevice(() => ({ n: picker.number() }), hasTips),
    async (world, by, { n }) => {
      if (by.tips === undefined) return false;
      const { gossip } = world.model;
      const [tip, barred] = [gossip.publish(by, `tip ${n}`), gossip.barredBy(by)];
      const { is } = await world.try(by, () => by.tips!.add(tip.text));
      // Another device of the person may change trust meanwhile.
      tip.withheld = gossip.barredBy(by).filter((person) => barred.includes(person));
      if (is !== 'done') tip.owed.clear();
      [tip.isDone, tip.isRefused] = [is === 'done', is === 'refused'];
      return undefined;
    },
  ),

  configure: onDevice(
    1,
    (picker) => picker.onDevice(() => ({ change: picker.pick(CONFIGS) }), hasTips),
    async (world, by, { change }) => {
      if (by.tips === undefined) return false;
      const confirmed = world.model.gossip.beforeChoice(by, change);
      if ((await world.try(by, () => by.tips!.app.configure(change))).is === 'done') confirmed();
      return undefined;
    },
  ),

  /** Stops the app, moves its seen-set out and in, and runs it again. */
  restartApp: onDevice(
    0.5,
    (picker) => picker.onDevice(() => ({}), hasTips),
    async (world, by) => {
      const [{ tips }, seen] = [by, by.node!.seen('tips')];
      if (tips === undefined) return false;
      by.tips = undefined;
      await world.try(by, async () => {
        await tips.app.close();
        await seen.restore(from(await lastValueFrom(seen.replay().pipe(toArray()))));
      });
      if (by.node !== undefined) await world.outcomeOf(by, () => by.runTips());
      return undefined;
    },
  ),

  /** Sends bytes in an open topic. */
  broadcast: onDevice(
    0.5,
    (picker) => picker.onDevice(() => ({ n: picker.number() })),
    async (world, by, { n }) => {
      const bootstrap = world.running.filter(({ topic }) => topic !== undefined).map(({ address }) => address);
      const joined = by.topic ?? (await world.try(by, () => by.node!.join({ name: 'news', bootstrap })));
      if ('is' in joined && joined.is !== 'done') return;
      const topic = (by.topic = 'is' in joined ? joined.value : joined);
      await world.try(by, () => topic.gossip(Buffer.from(`news ${n}`)));
    },
  ),

  /** Reads all that a page shows of a node, and confirms its trust needlessly. None of it may throw. */
  inspect: onDevice(
    1,
    (picker) => picker.onDevice(() => ({})),
    async (world, by) => {
      const [node, tips, id] = [by.node!, by.tips?.app, world.model.gossip.lastId];
      await world.try(by, async () => {
        const { pals } = node;
        // No step damages a disk, so there is never anything to confirm.
        if (pals.isTrustLost()) world.model.broke('no-false-alarm', `${by.label} says that its trust is lost`);
        await pals.confirmTrust();
        tips?.trace$.subscribe().unsubscribe();
        tips
          ?.watch('/')
          .subscribe({ error: () => undefined })
          .unsubscribe();
        const ofNode = [node.id, node.addresses, node.reach, node.peers, node.links(), node.metrics(), node.seenCount];
        const ofApp = [tips?.name, id === undefined ? undefined : tips?.explain(id)];
        const ofGroups = [...by.open.values()].map(({ group }) => [group.name, group.unread]);
        return [ofNode, ofApp, ofGroups, pals.leeches(), pals.receipts(), pals.people(), await tips?.explain()];
      });
    },
  ),
};
