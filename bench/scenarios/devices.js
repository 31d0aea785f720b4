/** Measures how fast a second device has everything, and what a lost one still gets. */
import process from 'node:process';
import { setTimeout as after } from 'node:timers/promises';
import { fill, until, withNodes } from '../lib/chat.js';

/** @import { Group } from 'hearsay' */
/** @import { Scenario } from '../lib/types.d.mts' */

const IN_SMALL_GROUP = 10;
const LOST_SECONDS = 12;

/** @type {Scenario} */
export const scenario = {
  name: 'devices',
  about: `A laptop with groups and two friends makes a link for a phone. "Linked" is the time from the answer on the laptop until all messages are on the phone, and the friends are its friends. CPU is that of all four nodes, which share a process. Then the phone removes the laptop, which was there first. "Removed" is the time until that call is done, and "friends know" until no friend counts the laptop as a member. "Leaked" are messages that the laptop still gets in ${LOST_SECONDS} s, in which everybody writes.`,
  systems: ['hearsay'],
  headline: 'linkedMs',
  columns: [
    { name: 'linkedMs', title: 'linked ms', digits: 0, spread: true },
    { name: 'linkedCpuMs', title: 'CPU ms', digits: 0 },
    { name: 'removedMs', title: 'removed ms', digits: 0, spread: true },
    { name: 'knownMs', title: 'friends know ms', digits: 0, spread: true },
    { name: 'leaked', title: 'leaked', digits: 0 },
  ],
  settings: ({ topics, messages }) =>
    topics === undefined && messages === undefined
      ? [
          { groups: 3, messages: 221 },
          { groups: 50, messages: 10_490 },
        ]
      : [{ groups: topics ?? 3, messages: messages ?? 221 }],
  measure: async (_system, setting, { seconds = LOST_SECONDS }) =>
    withNodes(async (start) => {
      const [groups, messages] = [Number(setting['groups']), Number(setting['messages'])];
      const laptop = await start('Ann');
      const friends = [await start('Bob'), await start('Cat')];
      const trip = await laptop.group('group 0');
      /** @type {Group[]} */
      const atFriends = [];
      for (const friend of friends) {
        await friend.pals.redeem(await laptop.pals.invite());
        atFriends.push(await friend.accept(await trip.invite()));
      }
      for (let i = 0; i < groups; i += 1)
        await fill(laptop, `group ${i}`, i === 0 ? messages - (groups - 1) * IN_SMALL_GROUP : IN_SMALL_GROUP);

      let answeredMs = 0;
      let cpu = process.cpuUsage();
      const link = await laptop.me.link({
        confirm: () => {
          [answeredMs, cpu] = [performance.now(), process.cpuUsage()];
          return true;
        },
      });
      const phone = await start('phone', { link });
      const onPhone = await Promise.all(Array.from({ length: groups }, (_, i) => phone.group(`group ${i}`)));
      const count = () => onPhone.reduce((sum, { history }) => sum + history.length, 0);
      await until(() => count() === messages && friends.every(({ id }) => phone.pals.mutuals().includes(id)));
      const linkedMs = performance.now() - answeredMs;
      const { user, system } = process.cpuUsage(cpu);

      const removesMs = performance.now();
      await phone.me.remove(laptop.id);
      const removedMs = performance.now() - removesMs;
      await until(() => atFriends.every(({ people }) => !people.some(({ devices }) => devices.includes(laptop.id))));
      const knownMs = performance.now() - removesMs;
      const before = trip.history.length;
      for (const group of [...atFriends, ...onPhone]) await group.send('Ann has lost her laptop');
      await after(seconds * 1000);
      const leaked = trip.history.length - before;
      return { linkedMs, linkedCpuMs: (user + system) / 1000, removedMs, knownMs, leaked };
    }),
};
