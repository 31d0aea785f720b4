import { once } from 'node:events';
import { chmod, cp, mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { Level } from 'level';
import { MemoryLevel } from 'memory-level';
import { nodeLimits } from '../../src/base/limits.ts';
import { openStore } from '../../src/store/open-store.ts';
import {
  createIdentity,
  createNode,
  wsTransport,
  type HearsayNode,
  type NodeEvent,
  type NodeOptions,
} from '../../src/gossip.ts';
import { next } from '../support/core-nodes.ts';

let root = '';
let made = 0;
const open: HearsayNode[] = [];
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'hearsay-create-'));
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((node) => node.close()));
});
afterAll(() => rm(root, { recursive: true }));

function newDir(): string {
  made += 1;
  return join(root, `${made}`);
}

async function start(options: Partial<NodeOptions> = {}): Promise<HearsayNode> {
  const node = await createNode({ ...(options.store === undefined && { dir: newDir() }), ...options });
  open.push(node);
  return node;
}

describe('options', () => {
  test.each<{ name: string; options: object; code: string; field: string }>([
    { name: 'an unknown option', options: { ports: 5 }, code: 'HEARSAY_BAD_CONFIG', field: 'ports' },
    { name: 'an empty dir', options: { dir: '' }, code: 'HEARSAY_BAD_CONFIG', field: 'dir' },
    {
      name: 'an address that does not parse',
      options: { listen: 'localhost:7700' },
      code: 'HEARSAY_BAD_ADDRESS',
      field: 'address',
    },
    {
      name: 'a bootstrap address that does not parse',
      options: { bootstrap: ['ws://'] },
      code: 'HEARSAY_BAD_ADDRESS',
      field: 'address',
    },
    {
      name: 'an announced address that cannot be dialled',
      options: { announce: ['ws://0.0.0.0:7700'] },
      code: 'HEARSAY_BAD_ADDRESS',
      field: 'announce',
    },
    {
      name: 'an announced address with a peer id',
      options: { announce: [`ws://ann.example#${'a'.repeat(64)}`] },
      code: 'HEARSAY_BAD_ADDRESS',
      field: 'announce',
    },
    {
      name: 'a single bootstrap address outside a list',
      options: { bootstrap: 'ws://127.0.0.1:7700' },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'bootstrap',
    },
    {
      name: 'an admin that is not a peer id',
      options: { admins: ['bob'] },
      code: 'HEARSAY_BAD_PEER_ID',
      field: 'peer',
    },
    { name: 'an admin outside a list', options: { admins: 'bob' }, code: 'HEARSAY_BAD_CONFIG', field: 'admins' },
    {
      name: 'an unknown limit',
      options: { limits: { maxFun: 1 } },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'limits.maxFun',
    },
    {
      name: 'a limit out of range',
      options: { limits: { maxPayloadBytes: 2 ** 20 + 1 } },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'limits.maxPayloadBytes',
    },
    {
      name: 'a limit that is not a number',
      options: { limits: { maxLinks: '5' } },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'limits.maxLinks',
    },
    {
      name: 'a network name that is too long',
      options: { network: 'n'.repeat(65) },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'network',
    },
    { name: 'a `wait` that is not a boolean', options: { wait: 'yes' }, code: 'HEARSAY_BAD_CONFIG', field: 'wait' },
    {
      name: 'a `discover` that is not a boolean',
      options: { discover: 'yes' },
      code: 'HEARSAY_BAD_CONFIG',
      field: 'discover',
    },
    { name: 'an unknown durability', options: { durability: 'none' }, code: 'HEARSAY_BAD_CONFIG', field: 'durability' },
    { name: 'an empty password', options: { password: '' }, code: 'HEARSAY_BAD_CONFIG', field: 'password' },
  ])('$name is a typed error', async ({ options, code, field }) => {
    await expect(createNode({ dir: newDir(), ...options } as NodeOptions)).rejects.toMatchObject({
      name: 'HearsayError',
      code,
      field,
    });
  });

  test.each([{ given: undefined }, { given: null }, { given: './ann' }])(
    '$given in place of options is a typed error that shows what to give',
    async ({ given }) => {
      await expect(createNode(given as unknown as NodeOptions)).rejects.toMatchObject({
        code: 'HEARSAY_BAD_CONFIG',
        message: expect.stringContaining("{ dir: './ann' }"),
      });
    },
  );

  test.each([{ announce: 'ws://ann.example:7700' }, { announce: ['ws://ann.example:7700'] }])(
    '$announce is announced',
    async (options) => {
      const node = await start({ ...options, listen: false });
      expect(node.addresses).toEqual([`ws://ann.example:7700#${node.id}`]);
    },
  );

  test('a missing dir is a typed error, unless store and identity are given', async () => {
    await expect(createNode({ store: new MemoryLevel() })).rejects.toMatchObject({
      code: 'HEARSAY_BAD_CONFIG',
      field: 'dir',
    });
  });

  test.each([
    ['MemoryLevel', () => new MemoryLevel()],
    ['Level', () => new Level(newDir())],
  ])('with a %s and an identity, a node needs no directory, and leaves the database open', async (_name, open) => {
    const [store, identity] = [open(), createIdentity()];
    const node = await createNode({ store, identity, durability: 'power' });
    expect(node.id).toBe(identity.id);
    await node.close();
    expect(store.status).toBe('open');
    await store.close();
  });

  test('an error never shows a password', async () => {
    await expect(createNode({ dir: newDir(), password: 7 as unknown as string })).rejects.toMatchObject({
      message: expect.not.stringContaining('7'),
    });
  });
});

describe('the directory', () => {
  test('the directory is created and keeps the identity, which other users cannot read', async () => {
    const dir = newDir();
    const first = await start({ dir });
    await first.close();
    const second = await start({ dir });
    expect(second.id).toBe(first.id);
    expect((await stat(join(dir, 'identity'))).mode & 0o777).toBe(0o600);
  });

  test('a directory in use gives HEARSAY_LOCKED with its name, and the other node keeps running', async () => {
    const dir = newDir();
    const node = await start({ dir });
    await expect(createNode({ dir })).rejects.toMatchObject({
      code: 'HEARSAY_LOCKED',
      message: expect.stringContaining(dir),
    });
    await expect(node.run('app', {})).resolves.toBeDefined();
  });

  test.each<{ name: string; content: string; mode: number }>([
    { name: 'that has another format', content: 'not a key\n', mode: 0o600 },
    { name: 'that other users can read', content: `hearsay-identity-1 ${'1'.repeat(64)}\n`, mode: 0o644 },
  ])(
    'an identity file $name gives HEARSAY_BAD_IDENTITY, and the directory works again without it',
    async ({ content, mode }) => {
      const dir = newDir();
      await (await start({ dir })).close();
      await writeFile(join(dir, 'identity'), content);
      await chmod(join(dir, 'identity'), mode);
      await expect(createNode({ dir })).rejects.toMatchObject({ code: 'HEARSAY_BAD_IDENTITY' });
      await rm(join(dir, 'identity'));
      using warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
      await expect(start({ dir })).resolves.toBeDefined();
      expect(warn.mock.calls).toEqual([[expect.any(String), { code: 'HEARSAY_NEW_IDENTITY' }]]);
    },
  );

  test('a first start that ended before it had an identity leaves no warning for the next', async () => {
    const [dir, killed] = [newDir(), newDir()];
    const store = await openStore({ dir }, nodeLimits(), Date.now);
    await cp(dir, killed, { recursive: true, filter: async (path) => !(await stat(path)).isSocket() });
    await store.close();
    using warn = jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    await start({ dir: killed });
    expect(warn).not.toHaveBeenCalled();
  });
});

describe('a damaged database', () => {
  test('a damaged database is rescued, with an event that says so', async () => {
    const dir = newDir();
    await (await start({ dir })).close();
    await rm(join(dir, 'db', 'CURRENT'));
    const node = await start({ dir });
    expect(await next(node.events$, ({ type }) => type === 'damaged')).toMatchObject({
      error: { code: 'HEARSAY_STORE_DAMAGED' },
    });
  });
});

describe('listening', () => {
  test('by default a node listens on a port that it keeps, so that an invite works in the first minute and later', async () => {
    const dir = newDir();
    const first = await start({ dir });
    const { addresses } = first;
    expect(addresses.at(-1)).toMatch(new RegExp(`^ws://127\\.0\\.0\\.1:[1-9]\\d+#${first.id}$`));
    const bob = await start();
    expect(await bob.pals.redeem(await first.pals.invite())).toBe(first.id);
    await first.close();
    // Bob may have given it a relay reservation by then.
    expect((await start({ dir })).addresses).toEqual(expect.arrayContaining([...addresses]));
  });

  test('if another program has taken the port, the node chooses another one', async () => {
    const dir = newDir();
    const first = await start({ dir });
    const port = Number(/:(\d+)#/.exec(first.addresses.at(-1) ?? '')?.[1]);
    await first.close();
    const other = createServer().listen(port);
    await once(other, 'listening');
    const second = await start({ dir });
    expect(second.addresses).toHaveLength(first.addresses.length);
    expect(second.addresses).not.toContain(`ws://127.0.0.1:${port}#${second.id}`);
    other.close();
  });

  test('port 0 picks a free port, and the address ends with the peer id', async () => {
    const node = await start({ listen: 'ws://127.0.0.1:0' });
    expect(node.addresses).toEqual([expect.stringMatching(new RegExp(`^ws://127\\.0\\.0\\.1:[1-9]\\d+#${node.id}$`))]);
  });

  test('a port in use gives HEARSAY_PORT_IN_USE with the address, and the directory is free again', async () => {
    const dir = newDir();
    const [address = ''] = (await start({ listen: 'ws://127.0.0.1:0' })).addresses;
    const [listen = ''] = address.split('#');
    await expect(createNode({ dir, listen })).rejects.toMatchObject({ code: 'HEARSAY_PORT_IN_USE', value: listen });
    await expect(start({ dir })).resolves.toBeDefined();
  });

  test('announced addresses come before the ones we listen on', async () => {
    const node = await start({ listen: 'ws://127.0.0.1:0', announce: ['wss://ann.example'] });
    expect(node.addresses[0]).toMatch(/^wss:\/\/ann\.example/);
    expect(node.addresses).toHaveLength(2);
  });

  test('if an address record cannot hold all addresses, it has the first ones', async () => {
    const long = (n: number): string => `wss://${`${n}`.repeat(60)}.example`;
    const node = await start({ listen: false, announce: [1, 2, 3, 4, 5, 6, 7].map(long) });
    expect(node.addresses.map((address) => address[6])).toEqual(['1', '2', '3', '4']);
  });

  test('an invite to a node without addresses gives HEARSAY_NO_ADDRESS, which says what to do', async () => {
    await expect((await start({ listen: false })).pals.invite()).rejects.toMatchObject({
      code: 'HEARSAY_NO_ADDRESS',
      message: expect.stringContaining('announce'),
    });
  });
});

describe('admission', () => {
  const refusal = (node: HearsayNode): Promise<NodeEvent> => next(node.events$, ({ type }) => type === 'refused');

  test('a socket that a given wsTransport refuses is counted, and also reported to its onRefused', async () => {
    const reasons: string[] = [];
    const transports = [wsTransport({ onRefused: (reason) => reasons.push(reason) })];
    const ann = await start({ listen: 'ws://127.0.0.1:0', transports });
    const refused = refusal(ann);
    await (await fetch(`http://${new URL(ann.addresses[0]!).host}`)).arrayBuffer();
    expect(reasons).toEqual(['plain-http']);
    expect(ann.metrics().refused).toBe(1);
    expect(await refused).toMatchObject({ reason: 'plain-http', host: '127.0.0.1', count: 1 });
  });

  test.each<{ name: string; ann: Partial<NodeOptions>; bob: Partial<NodeOptions> }>([
    { name: 'in another network', ann: {}, bob: { network: 'elsewhere' } },
    { name: 'without the password', ann: { password: 'open sesame' }, bob: {} },
    { name: 'with another password', ann: { password: 'open sesame' }, bob: { password: 'open wheat' } },
  ])(
    'a peer $name is refused and counted, and cannot redeem an invite',
    async ({ ann: annOptions, bob: bobOptions }) => {
      const ann = await start({ ...annOptions, listen: 'ws://127.0.0.1:0' });
      const bob = await start(bobOptions);
      const refused = refusal(ann);
      await expect(bob.pals.redeem(await ann.pals.invite())).rejects.toMatchObject({
        code: 'HEARSAY_HANDSHAKE_FAILED',
      });
      expect(await refused).toMatchObject({ type: 'refused', count: 1 });
      expect(ann.peers).toEqual([]);
    },
  );

  test('a peer with the same password is let in', async () => {
    const ann = await start({ password: 'open sesame', listen: 'ws://127.0.0.1:0' });
    const bob = await start({ password: 'open sesame' });
    await bob.pals.redeem(await ann.pals.invite());
    expect(bob.pals.mutuals()).toEqual([ann.id]);
  });

  test('a server that is not hearsay does no harm', async () => {
    const rude: Server = createServer((socket) =>
      socket.resume().end('HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nhi'),
    ).listen(0, '127.0.0.1');
    await once(rude, 'listening');
    const address = `ws://127.0.0.1:${(rude.address() as AddressInfo).port}`;
    const identity = createIdentity();
    const node = await start({ identity, store: new MemoryLevel(), bootstrap: [address] });
    expect(await next(node.events$, ({ type }) => type === 'dial-failed')).toMatchObject({
      address,
      error: { code: expect.stringMatching(/^HEARSAY_/) },
    });
    await expect(node.run('app', {})).resolves.toBeDefined();
    rude.close();
  });
});

describe('pals', () => {
  // test/rules.md#p9
  test('a node emits an event when a peer adds or drops its user', async () => {
    const ann = await start({ listen: 'ws://127.0.0.1:0' });
    const bob = await start({ bootstrap: ann.addresses });
    const added = next(ann.events$, ({ type }) => type === 'pal-added');
    await bob.pals.meet(ann.id);
    expect(await added).toEqual({ type: 'pal-added', peer: bob.id });
    const dropped = next(ann.events$, ({ type }) => type === 'pal-dropped');
    await bob.pals.part(ann.id);
    expect(await dropped).toEqual({ type: 'pal-dropped', peer: bob.id });
  });
});

describe('close', () => {
  test('a node can be closed twice, and takes no commands afterwards', async () => {
    const node = await start({ listen: 'ws://127.0.0.1:0' });
    const app = await node.run('app', { onPoke: () => undefined });
    await Promise.all([node.close(), node.close()]);
    await expect(app.poke('m')).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    await expect(node.run('other', {})).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  });

  test('an agent that has not started when the node closes never runs', async () => {
    const node = await start();
    let began = false;
    const running = node.run('app', { onInit: () => void (began = true) });
    const closing = node.close();
    await expect(running).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
    await closing;
    expect(began).toBe(false);
  });

  test('closing an app completes its streams and frees its name', async () => {
    const node = await start();
    let complete = 0;
    {
      await using app = await node.run('app', {});
      app.events$.subscribe({ complete: () => (complete += 1) });
    }
    expect(complete).toBe(1);
    await expect(node.run('app', {})).resolves.toBeDefined();
  });
});
