/** Whole nodes of one room on a manual clock, and a neighbour that brings whatever events a test gives it. */
import { afterEach } from '@jest/globals';
import * as z from 'zod';
import { handlers, withGossip, type AgentEvent, type Sender, type SharingOptions } from '../../../src/gossip.ts';
import { writeHex } from '../../../src/base/ids.ts';
import { concat } from '../../../src/base/util/concat.ts';
import { loadAll } from '../../../src/base/util/lazy-import.ts';
import { encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { RUMORS_PATH } from '../../../src/marks/reserved-paths.ts';
import { encodeRumor, rumorId } from '../../../src/marks/rumor-format.ts';
import { encodeAge } from '../../../src/runtime/exchange/rumor-age.ts';
import { ageFlags, recordOf, RumorFrameWriter } from '../../../src/runtime/exchange/rumor-frame-format.ts';
import { nonceOf } from '../../../src/wrapper/room/event-place.ts';
import { ManualClock } from '../../support/clock.ts';
import { TestNetwork, type Remains, type TestOptions } from '../../support/core-nodes.ts';
import { HostilePeer } from '../../support/hostile-peer.ts';
import { inTime } from '../../support/in-time.ts';
import { turn } from '../../support/until.ts';

await loadAll();

const EVENTS = {
  line: z.string(),
  signed: { schema: z.string(), signed: true },
  cursor: { schema: z.string(), history: false },
  // It names a reader only if the text is a peer's id.
  aside: { schema: z.string(), audience: (to: string) => (to.length === 64 ? { to: [{ person: to as never }] } : {}) },
} as const;
const OPEN = { hops: 15, hear: 'anybody', tell: 'anybody' } as const;

const peers: HostilePeer[] = [];
afterEach(() => Promise.all(peers.splice(0).map((peer) => peer.close())));

export type Member = Awaited<ReturnType<OpenRoom['enter']>>;

/** An event by its stream's letter and its count, such as `a2`, which is also its text. */
export interface Brought {
  readonly text: string;
  readonly mark?: string;
  readonly ageMs?: number;
  readonly pauseMs?: number;
}

export class OpenRoom {
  readonly clock = new ManualClock(Date.now());
  readonly network = new TestNetwork();

  async enter(
    name: string,
    given: TestOptions & { sharing?: SharingOptions; remains?: Remains; waits?: boolean } = {},
  ) {
    const { sharing, remains, waits, ...options } = given;
    const node = await this.network.node(name, { clock: this.clock, ...options }, remains);
    const [got, ages, events] = [[] as string[], new Map<string, number | undefined>(), [] as AgentEvent[]];
    const on = (text: string, { ageMs }: Sender): void => void (got.push(text), ages.set(text, ageMs));
    const route = { receive: 'on', sender: true } as const;
    const target = handlers({ on }, { line: route, signed: route, cursor: route, aside: route }, { waits });
    const app = await node.run('room', withGossip(target, { events: EVENTS, ...OPEN, ...sharing }));
    app.events$.subscribe((event) => ['missed', 'lagged'].includes(event.name) && events.push(event));
    await this.pass(0);
    return { node, app, got, ages, events, close: () => inTime(this.clock, node.close()) };
  }

  async neighbourOf({ node }: Member) {
    const peer = new HostilePeer(this.network.memory.transport(), node.addresses[0]!);
    peers.push(peer);
    await peer.connect();
    peer.hey();
    const { sub } = await peer.next('Watch', ({ path }) => path === RUMORS_PATH);
    peer.send({ type: 'WatchAck', sub, refused: '' });
    const bring = async (...events: readonly (string | Brought)[]): Promise<void> => {
      const writer = new RumorFrameWriter();
      for (const event of events) write(typeof event === 'string' ? { text: event } : event, writer);
      peer.send({ type: 'Rumors', sub, records: writer.take().slice() });
      await this.pass(0);
    };
    return { id: peer.id, bring };
  }

  /** Lets the nodes finish their work before each step of the clock. */
  async pass(ms: number, stepMs = 500): Promise<void> {
    for (let left = ms; ; left -= stepMs) {
      do for (let count = 0; count < 5; count += 1) await turn();
      while (process.getActiveResourcesInfo().includes('Immediate'));
      if (left <= 0) return;
      this.clock.advance(Math.min(left, stepMs));
    }
  }
}

function write({ text, mark = 'line', ageMs = 0, pauseMs = 0 }: Brought, writer: RumorFrameWriter): void {
  const nonce = nonceOf({ stream: text.charAt(0).repeat(10), salt: '000000', count: Number(text.slice(1)), pauseMs });
  const payload = concat([Uint8Array.of(0x82, 0x50), nonce, encodePayload(text)]);
  const id = new Uint8Array(32);
  writeHex(rumorId('room', mark, payload), id, 0);
  writer.rumor(recordOf(id, encodeRumor(mark, payload).bytes), 5 | ageFlags(encodeAge(ageMs, true)));
}
