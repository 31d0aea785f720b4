/** Tests `hearsay up`, and commands to running nodes, in real processes. */
import { existsSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { CERT, KEY } from './certificate.ts';
import { run } from './command.ts';
import { complains, end, file, hears, hearsay, meets, newDir, up, type UpEvent } from './processes.ts';

describe.each([
  ['without TLS', 'ws://', []],
  ['with TLS', 'wss://', ['--tls-cert', file('cert.pem', CERT), '--tls-key', file('key.pem', KEY)]],
])('three terminals %s', (_name, scheme, tls) => {
  test('nodes with the same password hear each other over two links, and one with another password stays out', async () => {
    const password = ['--password-file', file('password', 'the walls have ears\n')];
    const ann = await up(...tls, ...password);
    expect(ann.address).toMatch(new RegExp(`^${scheme}localhost:\\d+$`));
    const [bob, eve] = await Promise.all([
      up(...tls, ...password, '-c', ann.address.replace(scheme, '')),
      up(...tls, '--password-file', file('guess', 'open sesame'), '-c', ann.address),
    ]);
    const cat = await up(...tls, ...password, '--stdin', '--make-connection', bob.address);
    await complains(ann, /Other users can read the password in .*\. Run "chmod 600 /);
    await complains(eve, /The network password is short/);
    expect(ann.errors).not.toMatch(/password is short/);
    cat.write('hello');
    expect(await bob.tells(hears('hello'))).toMatchObject({ peer: cat.id, hops: 14 });
    expect(await ann.tells(hears('hello'))).toMatchObject({ peer: bob.id, hops: 13 });
    await complains(eve, /Could not connect to .*: it has another network password/);
    await complains(ann, /Refused a connection from .*: its network password is wrong or missing/);
    await end(ann, bob, cat, eve);
    expect(eve.output.map((line) => (JSON.parse(line) as UpEvent).type)).toEqual(['started']);
    expect(existsSync(ann.dir)).toBe(false);
  });
});

describe('--update', () => {
  test('a node with --update meets further peers, even through one without it', async () => {
    const ann = await up();
    const bob = await up('-u', '-c', ann.address);
    await bob.tells((event) => meets(event) && event.peer === ann.id);
    const cat = await up('-u', '-c', ann.address);
    await cat.tells((event) => meets(event) && event.peer === bob.id);
    await end(ann, bob, cat);
  });

  test('a node without --update connects only to the given peers, and messages still reach everybody', async () => {
    const ann = await up('-d', newDir());
    const bob = await up('-d', newDir(), '-c', ann.address);
    const cat = await up('-P', '0.3', '-c', ann.address);
    for (let n = 0; n < 8; n += 1) await bob.tells((event) => event.type === 'heard' && event.peer === ann.id);
    expect((await run(['peers', '-d', bob.dir])).output).toEqual([`${ann.id}  target`]);
    await end(ann, bob, cat);
  });
});

describe('messages', () => {
  test('a node sends a random message now and then, and prints it', async () => {
    const ann = hearsay('up', '--message_interval', '0.1');
    expect(await ann.line()).toMatch(/^« (the|my|nobody) ?\w* \w+/);
    expect(ann.errors).toMatch(
      /^Your peer id is [0-9a-f]{64}\nListening on ws:\/\/localhost:\d+#[0-9a-f]{64}\nNothing will be saved/,
    );
    await end(ann);
  });

  test('with --stdin a node sends each line and ends with its input; a line that is too long fails alone, and the mark with which Windows begins a file is left out', async () => {
    const ann = await up();
    const bob = await up('--stdin', '-c', ann.address);
    for (const line of ['one', 'x'.repeat(70_000), 'two', 'two']) bob.write(line);
    bob.hangUp();
    expect(await bob.ended).toEqual({ code: 1, signal: null });
    expect(bob.errors).toMatch(/^Not sent: .*65536.*HEARSAY_TOO_LARGE\)$/m);
    for (const text of ['one', 'two', 'two']) await ann.tells(hears(text));
    const cat = await up('--stdin', '-c', ann.address);
    cat.write('\ufeffthree');
    cat.hangUp();
    expect(await cat.ended).toEqual({ code: 0, signal: null });
    await ann.tells(hears('three'));
    await end(ann);
  });

  test('with --stdin a line that nobody gets ends the command with 1', async () => {
    const ann = await up('--topic', 'other');
    const bob = await up('--stdin', '-c', ann.address);
    bob.write('unheard');
    bob.hangUp();
    expect(await bob.ended).toEqual({ code: 1, signal: null });
    expect(bob.errors).toMatch(/^Not delivered: nobody has confirmed 1 message\.$/m);
    await end(ann);
  });

  test('control characters in a message do not reach the terminal', async () => {
    const ann = hearsay('up', '-P', '0', '-d', newDir());
    await complains(ann, /Saving to/);
    const [, address = ''] = /Listening on (\S+)/.exec(ann.errors) ?? [];
    const bob = await up('--stdin', '-c', address);
    bob.write('\u001b[2Jboo');
    expect(await ann.line()).toBe(`» ·[2Jboo (${bob.id.slice(0, 8)}, 14 hops left)`);
    await end(ann, bob);
  });
});

test('an invite can be taken back', async () => {
  const [ann, bob] = await Promise.all([up('-d', newDir()), up('-d', newDir())]);
  const link = (await run(['invite', '-d', ann.dir])).output[0]!;
  expect(await run(['uninvite', link, '-d', ann.dir])).toMatchObject({ code: 0 });
  expect(await run(['pals', 'meet', link, '-d', bob.dir])).toMatchObject({
    code: 1,
    errors: [expect.stringContaining('The inviter does not know this invite, or has taken it back.')],
  });
  await end(ann, bob);
});

describe('config', () => {
  test('an admin makes a node talk, connect to an address, and meet further peers', async () => {
    const [ann, cat] = await Promise.all([up('-d', newDir()), up()]);
    const [bob, dan] = await Promise.all([up('--admin', ann.id, '-c', ann.address), up('-c', cat.address)]);
    const set = async (field: string, value: string): Promise<void> =>
      expect(await run(['config', 'set', field, value, '-d', ann.dir, '--peer', bob.id])).toEqual({
        code: 0,
        output: [`${field} ${value}`],
        errors: [],
      });
    await ann.tells((event) => meets(event) && event.peer === bob.id);
    await set('period', '0.1');
    await ann.tells((event) => event.type === 'heard' && event.peer === bob.id);
    await set('connect', cat.address);
    await cat.tells((event) => event.type === 'heard' && event.peer === bob.id);
    await set('period', '0');
    await set('update', 'all');
    await dan.tells((event) => meets(event) && event.peer === bob.id);
    await end(ann, bob, cat, dan);
  });

  test('only the user and admins on other nodes can change the config of a running node', async () => {
    const ann = await up('-d', newDir());
    const [bob, cat] = await Promise.all([
      up('-d', newDir(), '--admin', ann.id),
      up('-d', newDir(), '-c', ann.address),
    ]);
    const link = (await run(['invite', '--people', '2', '-d', bob.dir])).output[0]!;
    for (const { dir } of [ann, cat]) {
      expect(await run(['pals', 'meet', link, 'work', '-d', dir])).toMatchObject({ code: 0 });
    }
    // Ann has to hear from Cat that Cat added her.
    while (!(await run(['peers', '-d', ann.dir])).output.includes(`${cat.id}  added you`));
    expect(await run(['config', 'set', 'hops', '4', '-d', ann.dir, '--peer', bob.id])).toEqual({
      code: 0,
      output: ['hops 4'],
      errors: [],
    });
    expect(await run(['config', 'set', 'pass', 'true', '-d', ann.dir, '--peer', bob.id, '--json'])).toMatchObject({
      output: ['{"pass":true}'],
    });
    expect((await run(['config', 'get', '-d', bob.dir])).output).toEqual([
      'hops 4',
      'hear anybody',
      'tell anybody',
      'pass true',
    ]);
    expect(await run(['config', 'set', 'hops', '16', '-d', ann.dir, '--peer', bob.id])).toMatchObject({
      code: 1,
      errors: [expect.stringContaining('bad-config')],
    });

    for (const args of [['get'], ['set', 'hops', '5']]) {
      expect(await run(['config', ...args, '-d', cat.dir, '--peer', bob.id])).toMatchObject({
        code: 1,
        output: [],
        errors: [expect.stringContaining('forbidden')],
      });
    }
    expect((await run(['config', 'get', 'hops', '-d', bob.dir])).output).toEqual(['hops 4']);

    expect((await run(['pals', 'list', '-d', ann.dir])).output).toContainEqual(`${bob.id}  mutual  connected  [work]`);
    expect(
      (await run(['pals', 'list', 'work', '-d', ann.dir, '--json'])).output.map((line) => JSON.parse(line) as unknown),
    ).toEqual([{ id: bob.id, relation: 'mutual', connected: true, acknowledged: true, lists: ['work'] }]);
    expect(new Set((await run(['peers', '-d', ann.dir])).output)).toEqual(
      new Set([`${bob.id}  mutual`, `${cat.id}  added you`]),
    );
    expect((await run(['id', '-d', ann.dir])).output).toEqual([ann.id]);
    const status = JSON.parse((await run(['status', '-d', ann.dir, '--json'])).output[0]!) as unknown;
    expect(status).toMatchObject({
      id: ann.id,
      dir: ann.dir,
      peers: 2,
      pals: { targets: 1, leeches: 2, mutuals: 1 },
      topics: [{ name: 'gossip', config: { hops: 15 } }],
      metrics: { links: 2, apps: [{ name: 'gossip', published: 0 }] },
    });
    expect((await run(['status', '-d', ann.dir])).output).toContainEqual(
      expect.stringMatching(/^pals +mutuals 1, targets 1, leeches 2$/),
    );
    expect(await run(['pals', 'part', bob.id, '-d', ann.dir])).toEqual({ code: 0, output: [], errors: [] });
    expect((await run(['pals', 'list', '-d', ann.dir])).output).toContainEqual(
      expect.stringMatching(`${bob.id}  added you`),
    );
    await end(ann, bob, cat);
  });

  test('a label as an audience is set and shown as `label:` and its name', async () => {
    const ann = await up();
    expect((await run(['config', 'set', 'tell', 'label:family', '-d', ann.dir])).output).toEqual(['tell label:family']);
    expect((await run(['status', '-d', ann.dir])).output.at(-1)).toContain('tell label:family');
    await end(ann);
  });

  test('a changed config survives a restart, and an option changes it again', async () => {
    const first = await Promise.all([up('-d', newDir(), '--hops', '2'), up('-d', newDir())]);
    const [ann, bob] = first;
    expect((await run(['config', 'get', 'hops', '-d', ann.dir])).output).toEqual(['hops 2']);
    // Once as a real process. The other commands run in this one.
    const set = hearsay('config', 'set', 'hops', '4', '-d', ann.dir);
    expect([await set.line(), await set.ended]).toEqual(['hops 4', { code: 0, signal: null }]);
    expect((await run(['config', 'set', 'hops', '4', '-d', bob.dir])).output).toEqual(['hops 4']);
    await end(...first);
    const second = await Promise.all([up('-d', ann.dir), up('-d', bob.dir, '--hops', '6')]);
    expect((await run(['config', 'get', 'hops', '-d', ann.dir])).output).toEqual(['hops 4']);
    expect((await run(['config', 'get', 'hops', '-d', bob.dir])).output).toEqual(['hops 6']);
    await end(...second);
  });
});

test('--verbose logs to standard error, without the messages themselves', async () => {
  const ann = await up('--verbose', '--stdin');
  const bob = await up('-c', ann.address);
  await ann.tells(meets);
  ann.write('the walls have ears');
  await bob.tells(hears('the walls have ears'));
  await complains(ann, /debug published topic=gossip mark=bytes-again/);
  expect(ann.errors).toMatch(new RegExp(`info link-up peer=${bob.id}`));
  expect(ann.errors).not.toContain('ears');
  await end(ann, bob);
});
