import { getEventListeners } from 'node:events';
import { describe, expect, test } from '@jest/globals';
import { resolveAddress } from '../../../src/transport/address/dnsaddr.ts';

const PEER = 'ab'.repeat(32);
const never = new AbortController().signal;

/** A name server with these TXT records. */
function names(texts: Readonly<Record<string, readonly string[]>>, asked: string[] = []) {
  return async (name: string): Promise<string[][]> => {
    asked.push(name);
    const found = texts[name];
    if (found === undefined) throw new Error(`ENOTFOUND ${name}`);
    // Records of over 255 bytes come in pieces.
    return found.map((text) => [text.slice(0, 20), text.slice(20)]);
  };
}

describe('resolveAddress', () => {
  test('an ordinary address stands for itself, without a look-up', async () => {
    const asked: string[] = [];
    expect(await resolveAddress(`ws://h:1#${PEER}`, never, names({}, asked))).toEqual([`ws://h:1#${PEER}`]);
    expect(asked).toEqual([]);
  });

  test('a dnsaddr stands for the addresses in its records, in order, each once, without those that we cannot dial', async () => {
    const texts = [
      'dnsaddr=/ip4/1.2.3.4/tcp/7700',
      'v=spf1 -all',
      'dnsaddr=/ip4/1.2.3.4/udp/1/quic-v1',
      'dnsaddr=/dns/b.example/tcp/443/wss',
      'dnsaddr=/ip4/1.2.3.4/tcp/7700/ws',
    ];
    expect(await resolveAddress('dnsaddr://ann.example', never, names({ '_dnsaddr.ann.example': texts }))).toEqual([
      'ws://1.2.3.4:7700',
      'wss://b.example',
    ]);
  });

  test('names within names are looked up too, and an expected peer is expected at every address', async () => {
    const texts = {
      '_dnsaddr.a.example': ['dnsaddr=/dnsaddr/b.example', 'dnsaddr=/ip4/1.1.1.1/tcp/1'],
      '_dnsaddr.b.example': ['dnsaddr=/ip4/2.2.2.2/tcp/2'],
    };
    expect(await resolveAddress(`dnsaddr://a.example#${PEER}`, never, names(texts))).toEqual([
      `ws://2.2.2.2:2#${PEER}`,
      `ws://1.1.1.1:1#${PEER}`,
    ]);
  });

  test('an unknown name in the records does not affect the other addresses', async () => {
    const texts = { '_dnsaddr.a.example': ['dnsaddr=/dnsaddr/b.example', 'dnsaddr=/ip4/1.1.1.1/tcp/1'] };
    expect(await resolveAddress('dnsaddr://a.example', never, names(texts))).toEqual(['ws://1.1.1.1:1']);
  });

  test('a loop of names ends, because each is looked up once', async () => {
    const asked: string[] = [];
    const loop = names(
      { '_dnsaddr.a.example': ['dnsaddr=/dnsaddr/b.example'], '_dnsaddr.b.example': ['dnsaddr=/dnsaddr/a.example'] },
      asked,
    );
    await expect(resolveAddress('dnsaddr://a.example', never, loop)).rejects.toMatchObject({
      code: 'HEARSAY_UNREACHABLE',
      message: expect.stringContaining('TXT records'),
    });
    expect(asked).toEqual(['_dnsaddr.a.example', '_dnsaddr.b.example']);
  });

  test('at most sixteen names are looked up', async () => {
    const asked: string[] = [];
    const fan = Array.from({ length: 40 }, (_, n) => `dnsaddr=/dnsaddr/${n}.example`);
    await expect(
      resolveAddress('dnsaddr://a.example', never, names({ '_dnsaddr.a.example': fan }, asked)),
    ).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
    expect(asked).toHaveLength(16);
  });

  test('after sixteen addresses no further name is looked up', async () => {
    const many = Array.from({ length: 40 }, (_, n) => `dnsaddr=/ip4/1.2.3.4/tcp/${n + 1}`);
    const asked: string[] = [];
    const found = await resolveAddress(
      'dnsaddr://a.example',
      never,
      names({ '_dnsaddr.a.example': [...many, 'dnsaddr=/dnsaddr/b.example'] }, asked),
    );
    expect(found).toHaveLength(16);
    expect(asked).toHaveLength(1);
  });

  test('the cause is the failure of a name within the name, also if a later one only has no address', async () => {
    const texts = {
      '_dnsaddr.a.example': ['dnsaddr=/dnsaddr/b.example', 'dnsaddr=/dnsaddr/c.example'],
      '_dnsaddr.c.example': [],
    };
    await expect(resolveAddress('dnsaddr://a.example', never, names(texts))).rejects.toMatchObject({
      cause: { message: 'ENOTFOUND _dnsaddr.b.example' },
    });
  });

  test('an unknown name fails with HEARSAY_UNREACHABLE, with the cause', async () => {
    await expect(resolveAddress('dnsaddr://a.example', never, names({}))).rejects.toMatchObject({
      code: 'HEARSAY_UNREACHABLE',
      value: 'dnsaddr://a.example',
      cause: new Error('ENOTFOUND _dnsaddr.a.example'),
    });
  });
});

test('resolveAddress leaves no listener on the signal', async () => {
  const { signal } = new AbortController();
  await resolveAddress('ws://h:1', signal);
  await resolveAddress('dnsaddr://nowhere.invalid', signal).catch(() => undefined);
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});
