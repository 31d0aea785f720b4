/**
 * Attacks that take up links and sockets. All of 127.0.0.0/8 leads to this machine, so they come from as many addresses
 * as they like.
 */
import { connect } from 'node:net';
import { WebSocket } from 'ws';
import type { NodeLimits } from '../../../src/base/limits.ts';
import type { Peer } from '../client/peer.ts';
import { decode } from '../client/payload.ts';
import { attack, dialAll, hangUp, times, type Attack, type Start } from './attack.ts';

const BACK_WITHIN_MS = 15_000;
const HALF_A_REQUEST = 'GET / HTTP/1.1\r\nHost: victim\r\n';
const ELSEWHERE = '127.0.1.1';

interface Crowd {
  readonly keys: number;
  readonly newcomers: number;
  readonly limits: Partial<NodeLimits>;
}

export const idleKeys: Attack = attack<Crowd>(
  'One address takes all links, and idles',
  { small: { keys: 16, newcomers: 3, limits: { maxLinks: 16 } }, full: { keys: 256, newcomers: 15, limits: {} } },
  async (start, { keys, newcomers, limits }) => {
    const victim = await start('victim', {}, { limits });
    const address = await victim.address();
    const friend = await start('friend', {});
    await friend.redeem(await victim.invite());
    await friend.close();
    const crowd = await dialAll(address, keys, '127.0.0.2');
    const came = await dialAll(address, newcomers, ELSEWHERE);
    const isBack = await victim.linked(await (await start('friend', {})).id(), BACK_WITHIN_MS);
    await hangUp([...crowd, ...came]);
    return {
      held: came.length === newcomers && isBack,
      load: `${crowd.length} keys`,
      result: `${came.length} of ${newcomers} newcomers let in; a friend who returns is ${isBack ? '' : 'not '}linked`,
      limit: 'all; linked within 15 s',
    };
  },
);

interface Sockets {
  readonly sockets: number;
  readonly addresses: number;
  readonly newcomers: number;
}

interface Siege {
  readonly name: string;
  readonly small: Sockets;
  readonly full: Sockets;
  /** Starts the victim. @returns where newcomers dial it */
  target(start: Start): Promise<string>;
  /** Opens a socket, and calls back when it is ready and when it is closed. @returns a function that closes it */
  open(address: string, from: string, opened: () => void, closed: () => void): () => void;
}

function besiege({ name, small, full, target, open }: Siege): Attack {
  return attack(name, { small, full }, async (start, { sockets, addresses, newcomers }) => {
    const address = await target(start);
    const ends = new Set<() => void>();
    let isOver = false;
    // Whatever the victim closes is opened again.
    const keepOpen = (from: string, opened: () => void): void => {
      const end = open(address.replace(/#.*/, ''), from, opened, () => {
        ends.delete(end);
        opened();
        if (!isOver) setImmediate(keepOpen, from, opened);
      });
      ends.add(end);
    };
    await Promise.all(
      times(sockets, (n) => new Promise<void>((resolve) => keepOpen(`127.0.0.${2 + (n % addresses)}`, resolve))),
    );
    const came = await dialAll(address, newcomers, ELSEWHERE);
    isOver = true;
    for (const end of ends) end();
    await hangUp(came);
    return {
      held: came.length === newcomers,
      load: `${sockets.toLocaleString('en')} sockets of ${addresses === 1 ? 'one address' : `${addresses} addresses`}`,
      result: `${came.length} of ${newcomers} newcomers let in`,
      limit: 'all',
    };
  });
}

async function victim(start: Start): Promise<string> {
  return (await start('victim', {})).address();
}

/** A WebSocket that says nothing. */
const silent: Siege['open'] = (address, from, opened, closed) => {
  const socket = new WebSocket(address, 'hearsay.v1', { localAddress: from });
  socket.on('error', () => undefined);
  socket.on('open', opened);
  socket.on('close', closed);
  return () => socket.terminate();
};

export const halfRequests: Attack = besiege({
  name: 'Half an HTTP request, without end',
  small: { sockets: 300, addresses: 1, newcomers: 2 },
  full: { sockets: 1_100, addresses: 1, newcomers: 12 },
  target: victim,
  open: (address, from, opened, closed) => {
    const socket = connect({ port: Number(new URL(address).port), host: '127.0.0.1', localAddress: from });
    socket.on('error', () => undefined);
    socket.on('close', closed);
    socket.write(HALF_A_REQUEST, opened);
    return () => socket.destroy();
  },
});

export const silentSockets: Attack = besiege({
  name: 'WebSockets that say nothing',
  small: { sockets: 72, addresses: 8, newcomers: 2 },
  full: { sockets: 72, addresses: 8, newcomers: 12 },
  target: victim,
  open: silent,
});

export const silentCallers: Attack = besiege({
  name: 'The same through the friend who carries a node that nobody can dial',
  small: { sockets: 20, addresses: 4, newcomers: 2 },
  full: { sockets: 100, addresses: 8, newcomers: 12 },
  target: hidden,
  open: silent,
});

interface Callers {
  readonly callers: number;
  readonly newcomers: number;
}

export const idleCallers: Attack = attack<Callers>(
  'Idle keys of as many addresses as that friend carries calls',
  { small: { callers: 10, newcomers: 2 }, full: { callers: 64, newcomers: 12 } },
  async (start, { callers, newcomers }) => {
    const address = await hidden(start);
    const idle: Peer[] = [];
    for (let n = 0; n < callers; n += 1) idle.push(...(await dialAll(address, 1, `127.0.0.${2 + n}`)));
    const came = await dialAll(address, newcomers, ELSEWHERE);
    await hangUp([...idle, ...came]);
    return {
      held: came.length === newcomers,
      load: `${callers} keys of ${callers} addresses`,
      result: `${came.length} of ${newcomers} newcomers let in`,
      limit: 'all',
    };
  },
);

/** Starts a node that nobody can dial, and a friend who carries it. @returns its address there */
async function hidden(start: Start): Promise<string> {
  const friend = await start('friend', {});
  const node = await start('hidden', {}, { isHidden: true });
  await node.redeem(await friend.invite());
  await friend.meet(await node.id());
  return relayAddressIn(await node.invite());
}

/** The first address in an invite. */
function relayAddressIn(link: string): string {
  const invite = Buffer.from(new URL(link).searchParams.get('i') ?? '', 'base64url').subarray(64);
  return (decode(invite) as { readonly addresses: readonly [string] }).addresses[0];
}
