/** Options and arguments as people mistype them: each mistake is named, and no secret is quoted. */
import { inspect } from 'node:util';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { peerId, type HearsayError, type PeerId } from '../../src/index.ts';
import { PROBLEMS } from '../../src/node/problems/problems-option.ts';
import { befriend, TestNetwork, type TestOptions } from '../support/nodes.ts';
import { until } from '../support/until.ts';

const start = (options: object = {}, name = 'ann', network = new TestNetwork()) =>
  network.node(name, { [PROBLEMS]: {}, ...options } as TestOptions);
const errorOf = (promise: Promise<unknown>): Promise<HearsayError> =>
  promise.then(
    () => Promise.reject(new Error('It has resolved.')),
    (error: HearsayError) => error,
  );

function printed(): string[] {
  const lines: string[] = [];
  jest.spyOn(console, 'warn').mockImplementation((line: string) => void lines.push(line));
  return lines;
}
afterEach(() => void jest.restoreAllMocks());

describe('`node.pals`', () => {
  test('each call prints an option that it does not know, without its value', async () => {
    const lines = printed();
    const network = new TestNetwork();
    const [ann, bob] = [await start({}, 'ann', network), await start({}, 'bob', network)];
    await bob.pals.redeem(await ann.pals.invite({ ttl: 1_000 } as object), { password: 'hunter2' } as object);
    await ann.pals.block(bob.id, { erase: true } as object);
    await ann.pals.invite(3 as never);
    await until(() => lines.length === 4);
    expect(lines).toEqual([
      'hearsay: `pals.invite` ignores the option `ttl`. It takes `people` and `ttlMs`.',
      'hearsay: `pals.redeem` ignores the option `password`. It takes `wait`.',
      'hearsay: `pals.block` ignores the option `erase`. It takes `forget`.',
      'hearsay: `pals.invite` ignores a number. Give it `{ people }` or `{ ttlMs }`.',
    ]);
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

  test.each([',', ', ', ' ', '\n', ';'])('two in one string, joined by %j, are printed', async (between) => {
    const lines = printed();
    const bootstrap = [`memory://one/${between}memory://other/`];
    await start({ bootstrap });
    await (await start()).join({ name: 'chess', bootstrap });
    await until(() => lines.length === 2);
    expect(lines).toEqual(Array(2).fill(expect.stringContaining('One string in `bootstrap` has several addresses')));
  });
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
