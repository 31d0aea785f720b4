/** Attacks on what is not disk or links: CPU, logs, secrets, and a third party. */
import { createServer } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { sign } from 'node:crypto';
import type { NodeLimits } from '../../../src/base/limits.ts';
import { message, rumor } from '../client/messages.ts';
import type { Keys } from '../client/noise.ts';
import { encode } from '../client/payload.ts';
import { Peer } from '../client/peer.ts';
import { attack, PATIENCE_MS, times, type Attack, type Target } from './attack.ts';

const LINES = { lines: { hops: 3 } } as const;

interface Pokes {
  readonly pokes: number;
  readonly rounds: number;
  /** How much later than without the attack honest data may come. */
  readonly lateMs: number;
}

export const garbagePokes: Attack = attack<Pokes>(
  'Garbage pokes of 64 KiB, to keep the CPU busy',
  // A test measures no time: everything has to arrive.
  { small: { pokes: 50, rounds: 1, lateMs: Infinity }, full: { pokes: 250, rounds: 20, lateMs: 200 } },
  async (start, { pokes, rounds, lateMs }) => {
    const victim = await start('victim', LINES);
    const friend = await start('friend', LINES);
    await friend.redeem(await victim.invite());
    const eve = await Peer.dial(await victim.address());
    const garbage = eve.poke('pals', 'pals-gesture', encode(Buffer.alloc(65_500)));
    const worst: { readonly attacked: number[]; readonly calm: number[] } = { attacked: [], calm: [] };
    let lines = 0;
    for (let round = 0; round < rounds; round += 1) {
      const under = { isOver: false };
      const talk = converse(friend, victim, () => under.isOver);
      for (let n = 0; n < pokes; n += 1) await eve.send(garbage);
      await eve.settled();
      under.isOver = true;
      const late = await talk;
      let left = late.length;
      worst.attacked.push(Math.max(...late));
      worst.calm.push(Math.max(...(await converse(friend, victim, () => (left -= 1) <= 0))));
      lines += late.length;
    }
    await eve.close();
    const [attacked, calm] = [middleOf(worst.attacked), middleOf(worst.calm)];
    const load = `${Math.round((rounds * pokes * 65_500) / 1e6)} MB, ${lines} honest messages`;
    return {
      held: attacked - calm <= lateMs,
      load,
      result: `up to ${attacked} ms late; without the attack, in turn, ${calm} ms`,
      limit: '200 ms more',
    };
  },
);

/** Of the rounds, since other programs disturb some of them. */
function middleOf(numbers: readonly number[]): number {
  return [...numbers].sort((a, b) => a - b)[numbers.length >> 1] ?? 0;
}

/** Says one line after the other. @returns how late each of them was, in ms */
async function converse(from: Target, to: Target, isOver: () => boolean): Promise<number[]> {
  const late: number[] = [];
  do {
    const saidMs = Date.now();
    const text = `at ${saidMs} ${late.length}`;
    await from.say('lines', text);
    await to.hears('lines', text, 1, PATIENCE_MS);
    const { atMs } = (await to.heard('lines')).find((line) => line.text === text) ?? { atMs: Infinity };
    late.push(atMs - saidMs);
  } while (!isOver());
  return late;
}

interface Passing {
  readonly lines: number;
  readonly pokes: number;
  readonly limits: Partial<NodeLimits>;
}

const SECRET_HOPS = 4;
const SECRET = { secret: { hops: SECRET_HOPS, pass: 'stem' } } as const;

export const passedData: Attack = attack<Passing>(
  "Data to pass on, while the author speaks with `pass: 'stem'`",
  { small: { lines: 2, pokes: 40, limits: { maxHeld: 16 } }, full: { lines: 12, pokes: 1_100, limits: {} } },
  async (start, { lines, pokes, limits }) => {
    const author = await start('author', SECRET, { limits });
    for (const name of ['bob', 'cat', 'dan']) await (await start(name, SECRET)).redeem(await author.invite());
    const spy = await Peer.dial(await author.address());
    await author.meet(spy.keys.id.toString('hex'));
    await spy.hey();
    await spy.heardOn('secret');
    const { sub } = await spy.watch('secret', '/~/gossip/gossip');
    const made = (n: number): Buffer =>
      spy.poke(
        'secret',
        'gossip-rumor',
        encode(
          Buffer.concat([Buffer.of(SECRET_HOPS - 1), rumor('secret', 'line', encode(`flood ${n}`), 0).subarray(24)]),
        ),
      );
    for (let line = 0; line < lines; line += 1) {
      await author.say('secret', `mine ${line}`);
      await spy.send(...times(pokes, (n) => made(line * pokes + n)));
      await spy.settled();
    }
    const own: number[] = [];
    while (own.length < lines)
      own.push(...(await spy.rumors(sub)).flatMap(({ payload, hops }) => (payload.includes('mine') ? [hops] : [])));
    await spy.close();
    // Whoever publishes sends the most hops. Relays send fewer.
    const published = own.filter((hops) => hops === SECRET_HOPS - 1).length;
    return {
      held: published === 0,
      load: `${pokes.toLocaleString('en')} a message`,
      result: `the author published ${published} of ${lines} himself`,
      limit: '0',
    };
  },
);

interface Noisy {
  readonly bytes: number;
}

export const fullLog: Attack = attack<Noisy>(
  'Faults without end, to fill the log',
  { small: { bytes: 1e6 }, full: { bytes: 12e6 } },
  async (start, { bytes }) => {
    const victim = await start('victim', { open: { hops: 3, hear: 'anybody', tell: 'anybody' } });
    const address = await victim.address();
    let sent = 0;
    while (sent < bytes) {
      const eve = await Peer.dial(address);
      const garbage = message(
        'Overlay',
        eve.topic('open'),
        encode({ type: 'Disconnect', generation: 1, alive: true, offer: null }),
      );
      // Past 5,000 the victim ends the link.
      await eve.send(...times(6_000, () => garbage));
      await eve.closed;
      sent += 5_000 * garbage.length;
    }
    const logged = await victim.logBytes();
    return {
      held: logged <= 1e5,
      load: `${Math.round(sent / 1e6)} MB`,
      result: `${(logged / 1e6).toFixed(2)} MB of log`,
      limit: '0.1 MB',
    };
  },
);

interface Records {
  readonly records: number;
}

export const dialledVictim: Attack = attack<Records>(
  'Address records of a pal, to have others flood a web server',
  { small: { records: 60 }, full: { records: 1_650 } },
  async (start, { records }) => {
    let requests = 0;
    const server = createServer((_request, response) => {
      requests += 1;
      response.writeHead(400).end();
    });
    server.listen(0, '127.0.0.9');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const victim = await start('victim', {});
    const eve = await Peer.dial(await victim.address());
    await victim.meet(eve.keys.id.toString('hex'));
    await eve.hey();
    await eve.close();
    const asked = once(server, 'request');
    const messenger = await Peer.dial(await victim.address());
    // The ports where nobody listens make each record look new.
    for (let n = 1; n <= records; n += 1)
      await messenger.send(message('Record', recordOf(eve.keys, n, [`ws://127.0.0.9:${port}`, `ws://127.0.0.9:${n}`])));
    await messenger.settled().catch(() => undefined);
    await asked;
    await messenger.close();
    server.close();
    return {
      held: requests <= 10,
      load: `${records.toLocaleString('en')} records`,
      result: `requests: ${requests}`,
      limit: '10 a minute',
    };
  },
);

/** An address record. */
function recordOf({ id, secret }: Keys, seq: number, addresses: readonly string[]): Buffer {
  const stated = encode([seq, Date.now() + 3_600_000, true, addresses]);
  return Buffer.concat([
    id,
    sign(null, Buffer.concat([Buffer.from('hearsay/1 address record'), stated]), secret),
    stated,
  ]);
}
