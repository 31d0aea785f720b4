/** Options and arguments as people mistype them: each mistake is named, and no secret is quoted. */
import { inspect } from 'node:util';
import { describe, expect, test } from '@jest/globals';
import { peerId, type HearsayError, type PeerId } from '../../src/index.ts';
import { PROBLEMS } from '../../src/node/problems/problems-option.ts';
import { befriend, TestNetwork, type TestOptions } from '../support/nodes.ts';

const start = (options: object = {}, name = 'ann', network = new TestNetwork()) =>
  network.node(name, { [PROBLEMS]: {}, ...options } as TestOptions);
const errorOf = (promise: Promise<unknown>): Promise<HearsayError> =>
  promise.then(
    () => Promise.reject(new Error('It has resolved.')),
    (error: HearsayError) => error,
  );

describe('`node.pals`', () => {
  test('`invite` refuses a number in the place of its options', async () => {
    await expect((await start()).pals.invite(3 as never)).rejects.toThrow('`{ people }`');
  });

  test.each([
    [[], 'call `part(id)`'],
    [['work', 'Family'], '"family"'],
  ])('`part` refuses the labels %j, and changes nothing', async (lists, remedy) => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    await ann.pals.meet(bob.id, ['family', 'work']);
    await expect(ann.pals.part(bob.id, lists)).rejects.toThrow(remedy);
    expect(ann.pals.people()).toMatchObject([{ lists: ['family', 'work'] }]);
    await ann.pals.part(bob.id, ['Family', 'family', 'other']);
    expect(ann.pals.people()).toMatchObject([{ lists: ['work'] }]);
  });

  test('`block` refuses the id of an unknown sender', async () => {
    const { pals } = await start();
    await expect(pals.block('0'.repeat(64) as PeerId)).rejects.toMatchObject({ code: 'HEARSAY_BAD_PEER_ID' });
    expect(pals.blocked()).toEqual([]);
  });

  test.each(['work', [''], [7]])('`part` explains the labels %j as `meet` does', async (lists) => {
    const { pals, id } = await start();
    const [met, parted] = [await errorOf(pals.meet(id, lists as never)), await errorOf(pals.part(id, lists as never))];
    expect([parted.code, parted.message]).toEqual(['HEARSAY_BAD_DATA', met.message]);
  });

  test.each([
    ['NFC', 'NFD', 'Café'],
    ['NFD', 'NFC', 'Café'],
    ['NFC', 'NFD', 'é'.repeat(32)],
  ])('`part` finds a label in %s by its %s form', async (given, typed, label) => {
    const network = new TestNetwork();
    const [ann, bob] = [await network.node('ann'), await network.node('bob')];
    await befriend(ann, bob);
    await ann.pals.meet(bob.id, [label.normalize(given), 'work']);
    await ann.pals.part(bob.id, [label.normalize(typed)]);
    expect(ann.pals.lists()).toEqual(['work']);
  });
});

test('`peerId` takes an id with white space around it', () => {
  expect(peerId(` ${'AB'.repeat(32)}\r\n`)).toBe('ab'.repeat(32));
});

describe('addresses', () => {
  test.each(['listen', 'announce', 'bootstrap', 'keepers'])('an error names the option `%s`', async (option) => {
    const error = await errorOf(start({ [option]: ['localhost:7700'] }));
    expect([error.code, error.field]).toEqual(['HEARSAY_BAD_ADDRESS', 'address']);
    expect(error.message).toContain(`Expected \`${option}\``);
  });

  test.each([',', ', ', ' ', '\n', ';'])('two in one string, joined by %j, are refused', async (between) => {
    const bootstrap = [`memory://one/${between}memory://other/`];
    await expect(start({ bootstrap })).rejects.toThrow('Give a list');
    await expect((await start()).join({ name: 'chess', bootstrap })).rejects.toThrow('Give a list');
  });

  test.each(['tcp://ann.example:7700', 'https://ann.example', 'memory://0.0.0.0', 'mqtt+wss://broker.example/mqtt'])(
    '%s is refused by a node that could not dial it',
    async (address) => {
      const calls = [
        () => start({ bootstrap: [address] }),
        () => start({ keepers: [address] }),
        async () => (await start()).join({ name: 'chess', bootstrap: [address] }),
      ];
      for (const call of calls) expect((await errorOf(call())).code).toBe('HEARSAY_BAD_ADDRESS');
    },
  );
});

describe('no error quotes a secret', () => {
  test('a misspelt password', async () => {
    const errors = [
      await errorOf(start({ passwd: 'hunter2' })),
      await errorOf((await start()).join({ name: 'chess', password: 'hunter2' } as never)),
    ];
    expect(errors.map(({ field }) => field)).toEqual(['passwd', 'password']);
    expect(inspect(errors)).not.toContain('hunter2');
  });

  test('an invite in the place of a peer, a label, an address or a name', async () => {
    const node = await start();
    const link = await node.pals.invite();
    const errors = [
      await errorOf(node.pals.meet(link as PeerId)),
      await errorOf(node.pals.block(`https://app.example/#${encodeURIComponent(link)}` as PeerId)),
      await errorOf(node.pals.meet(node.id, [link])),
      await errorOf(start({ bootstrap: link })),
      await errorOf(node.join({ name: link })),
    ];
    expect(errors.map(({ value }) => value)).toEqual(Array(5).fill('<an invite>'));
    expect(inspect(errors)).not.toContain(link.slice(link.indexOf('i=') + 2).slice(0, 8));
  });
});
