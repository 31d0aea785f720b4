/** Apps among friends, and a device that its user has removed. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../src/index.ts';
import { Timed, type Device } from '../support/timed.ts';

const marks = defineMarks({ note: String });

test.each(['pals', 'anybody'] as const)('under %s, a removed device is neither heard nor told', async (whos) => {
  const world = new Timed();
  const [laptop, bob] = [await world.device('Ann'), await world.device('Bob')];
  await bob.befriend(laptop);
  const phone = await laptop.link();
  const run = async ({ node }: Device) => {
    const app = await world.until(node.run('notes', withGossip({}, { marks, hear: whos, tell: whos })));
    const heard: unknown[] = [];
    app.received$.subscribe(({ data }) => heard.push(data));
    return { app, heard };
  };
  const apps = [await run(laptop), await run(bob), await run(phone)];
  const round = async (n: number): Promise<unknown[][]> => {
    await world.settle();
    for (const [i, { app }] of apps.entries()) await world.until(app.publish('note', `${'LBP'[i]}${n}`));
    await world.settle();
    return apps.map(({ heard }) => heard.splice(0).sort());
  };
  expect(await round(1)).toEqual([
    ['B1', 'P1'],
    ['L1', 'P1'],
    ['B1', 'L1'],
  ]);

  await phone.stop();
  await world.until(laptop.node.me.remove(phone.id));
  apps[2] = await run(await phone.start());
  await world.until(phone.node.pals.meet(laptop.id));
  expect(await round(2)).toEqual([['B2'], ['L2'], []]);

  for (const [i, device] of [laptop, bob].entries()) {
    await device.stop();
    apps[i] = await run(await device.start());
  }
  expect(await round(3)).toEqual([['B3'], ['L3'], []]);

  await world.until(bob.node.pals.meet(phone.id));
  expect((await round(4))[2]).toContain('B4');
});
