/** Steps of a wrapped app that runs in groups. */
import type { AppKind } from '../apps.ts';
import { formOf } from '../forms.ts';
import { groupApps } from '../group-apps.ts';
import { expectEffect, inGroup, kind } from './step.ts';

/** These steps have their own random source, so their numbers lie apart from those of the other steps. */
const FIRST_NUMBER = 50_000;

export const GROUP_APPS = {
  /** From now on each device runs the app in each group that it has open. */
  runInGroups: kind({
    weight: 0,
    draw: (picker): { as: AppKind } => ({ as: !formOf(picker.world.seed) && picker.oneIn(3) ? 'agent' : 'object' }),
    run: async (world, { as }) => void groupApps.set(world, { kind: as, calls: [] }),
  }),

  callInGroup: inGroup(
    0,
    (picker) => picker.inGroup(() => ({ n: FIRST_NUMBER + picker.number() })),
    async (world, open, { n }) => {
      const { device, running } = open;
      if (running === undefined) return false;
      const said = world.model.say(open, 'item', n);
      groupApps.get(world)!.calls.push(said);
      said.outcome = (await world.try(device, () => running.add(said.token))).is;
      if (said.outcome !== 'done' || open.running !== running || !open.isMember) return undefined;
      expectEffect(world, device, 'a call', () => running.list().includes(said.token));
      const { text } = running;
      if (text === undefined || n % 2 === 0) return undefined;
      await world.try(device, async () => {
        for (const call of await text.type(String.fromCharCode(0x4e00 + n - FIRST_NUMBER), n % 4 === 1))
          world.model.broke('calls-take-effect', `${call} had no effect at ${device.label}`);
      });
      return undefined;
    },
  ),

  /** Closes the app, which the device then runs again. */
  restartInGroup: inGroup(
    0,
    (picker) => picker.inGroup(() => ({})),
    async (world, { device, running }) => {
      if (running === undefined) return false;
      if ((await world.try(device, () => running.app.configure({ hops: 1 }))).is === 'done')
        world.model.broke('calls-take-effect', `configure resolved in a group of ${device.label}`);
      if (device.node !== undefined) await world.try(device, () => running.app.close());
      return undefined;
    },
  ),
};
