import { describe, expect, test } from '@jest/globals';
import { EventEmitter } from 'node:events';
import { firstValueFrom } from 'rxjs';
import * as z from 'zod';
import { chatOf, type Chat } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, today, type Device, type Release } from './mixed-network.ts';

describe.each(BOTH_ROLES)('at a relay on %s', (_, one, other) => {
  async function room() {
    const network = new MixedNetwork();
    const { addresses } = (await network.relay(one)).node;
    const enter = (release: Release, name: string) =>
      network.page(release, name, { keepers: [], bootstrap: addresses });
    return { network, enter };
  }

  test('strangers of both releases meet in a room, and a newcomer gets its recent messages', async () => {
    const { network, enter } = await room();
    const join = async (release: Release, name: string): Promise<Chat> => {
      const chat = await chatOf(await enter(release, name), { hops: 7, hear: 'anybody', tell: 'anybody' });
      await network.settle();
      return chat;
    };
    const [ann, bob, cat] = [await join(one, 'Ann'), await join(other, 'Bob'), await join(other, 'Cat')];
    await network.settle(ann.say('a'), bob.say('b'), cat.say('c'));
    const [dan, eve] = [await join(one, 'Dan'), await join(other, 'Eve')];
    const heard = [ann, bob, cat, dan, eve].map(({ got }) => got.toSorted().join(''));
    expect(heard).toEqual(['bc', 'ac', 'ab', 'abc', 'abc']);
  });

  test('members of both releases get all events of each other in order, also after a restart of their author', async () => {
    const { network, enter } = await room();
    const events = { line: z.string(), signed: { schema: z.string(), signed: true } } as const;
    const open = async (device: Device) => {
      const [emitter, got] = [new EventEmitter(), [] as string[]];
      for (const mark of Object.keys(events)) emitter.on(mark, (text: string) => got.push(text));
      const agent = device.release.withGossip(emitter, { events, hops: 7, hear: 'anybody', tell: 'anybody' });
      const app = await device.run('room', agent);
      await network.settle();
      const say = (...texts: string[]) => texts.map((text, at) => app.publish(at % 2 ? 'signed' : 'line', text));
      return { device, got, say };
    };
    const [ann, bob] = [await open(await enter(one, 'Ann')), await open(await enter(other, 'Bob'))];
    await network.settle(...ann.say('a1', 'a2', 'a3'), ...bob.say('b1', 'b2'));
    await ann.device.stop();
    await network.settle(...(await open(await ann.device.start())).say('a4', 'a5'));
    await ann.device.stop();
    const newcomers = [await open(await enter(one, 'Cat')), await open(await enter(other, 'Dan'))];
    const of = (author: string, got: string[]): string => got.filter((text) => text.startsWith(author)).join(' ');
    expect([bob, ...newcomers].map(({ got }) => of('a', got))).toEqual(Array(3).fill('a1 a2 a3 a4 a5'));
    expect([ann, ...newcomers].map(({ got }) => of('b', got))).toEqual(Array(3).fill('b1 b2'));
  });

  test('members of both releases exchange the bytes of a topic', async () => {
    const { network, enter } = await room();
    const got: string[] = [];
    const topics = [];
    for (const [release, name] of [[one, 'Ann'] as const, [other, 'Bob'] as const]) {
      const topic = await network.until((await enter(release, name)).node.join({ name: 'news' }));
      topic.messages$.subscribe((bytes) => got.push(`${name} got ${bytes.join()}`));
      topics.push(topic);
    }
    await network.settle();
    for (const [at, topic] of topics.entries()) await network.settle(topic.gossip(Uint8Array.of(at, 255)));
    expect(got).toEqual(['Bob got 0,255', 'Ann got 1,255']);
  });
});

test('a room with `presence` and nodes of the previous release delivers every broadcast, and lists the others', async () => {
  const [, , previous] = BOTH_ROLES[0]!;
  const network = new MixedNetwork();
  const { addresses } = (await network.relay(previous)).node;
  const join = async (release: Release, name: string) => {
    const device = await network.page(release, name, { keepers: [], bootstrap: addresses });
    const [emitter, got] = [new EventEmitter(), [] as string[]];
    emitter.on('line', (text: string) => got.push(text));
    const request = { price: { schema: z.string(), reply: z.number() } };
    const options = release === today ? { events: { line: z.string(), ...request }, presence: z.string() } : {};
    const config = { events: { line: z.string() }, hops: 7, hear: 'anybody', tell: 'anybody', ...options } as const;
    const app = await device.run('room', release.withGossip(emitter, config));
    await network.settle(...(release === today ? [app.present(name)] : []));
    return { id: device.node.id, app, got, name };
  };
  const all = [await join(today, 'a'), await join(previous, 'b'), await join(today, 'c'), await join(previous, 'd')];
  await network.settle(...all.map(({ app, name }) => app.publish('line', name)));
  expect(all.map(({ got }) => got.toSorted().join(''))).toEqual(['bcd', 'acd', 'abd', 'abc']);
  const { app } = all[0]!;
  expect((await firstValueFrom(app.members$)).all.map(({ value }) => value)).toEqual(['a', 'c']);
  const asked = app.ask(all[1]!.id, 'price' as never, 'plums' as never);
  await expect(network.until(asked)).rejects.toMatchObject({ value: 'no-handler' });
});
