/** Measures an app of rooms at one `hearsay relay`. Pages arrive one by one, each in a room drawn at random. */
import { seededRandom } from '../../../src/base/random.ts';
import { machine } from '../machine/machine.ts';
import { Computer } from './computer.ts';
import { Internet } from './internet.ts';
import type { HostPlan } from './plan.ts';
import { spreadOf, type RoomsFigures } from './rooms-figures.ts';

export interface Rooms {
  readonly seed: number;
  readonly pages: number;
  readonly rooms: number;
  /** The time between two arrivals. */
  readonly gapMs: number;
  /** How long it runs after the last arrival. */
  readonly afterMs: number;
  /** All run the previous release. */
  readonly isEarlier?: boolean;
  /** Each page lists the members of its room. */
  readonly hasPresence?: boolean;
}

const LATENCY_MS = 20;
const LINE_MS = 12_000;
const RELAY: HostPlan = {
  name: 'relay',
  kind: 'public',
  site: 0,
  server: 'relay',
  dns: 'relay.example',
  bootstrap: [],
  topics: {},
};

export async function measureRooms(given: Rooms): Promise<RoomsFigures> {
  const { seed, pages, rooms, gapMs, afterMs, isEarlier, hasPresence = false } = given;
  const errors: unknown[] = [];
  machine.reset(seed, (error) => errors.push(error));
  const { time } = machine;
  const random = seededRandom(`rooms ${seed}`);
  const internet = new Internet(LATENCY_MS);
  const events: Record<string, number> = {};
  const count = ({ type, reason = '' }: { readonly type: string; readonly reason?: string }): void => {
    const kind = `${type} ${reason}`.trim();
    if (/^(refused|ignored|misbehaved|dial-failed)/.test(kind)) events[kind] = (events[kind] ?? 0) + 1;
  };
  const relay = new Computer(RELAY, internet, isEarlier);
  relay.onEvent = count;
  await relay.start();

  const places = Array.from({ length: pages }, (_, at) => ({
    room: `${hasPresence ? 'app' : 'room'}${at % rooms}`,
    rank: random.below(1e9),
  }));
  const firsts = new Map<string, Computer>();
  const later: { readonly room: string; readonly page: Computer; waitMs: number }[] = [];
  for (const [at, { room }] of places.sort((a, b) => a.rank - b.rank).entries()) {
    const plan: HostPlan = {
      name: `P${at}`,
      kind: 'page',
      site: at,
      bootstrap: ['relay'],
      topics: { [room]: 'both' },
      hasPresence,
    };
    const visit = { room, page: new Computer(plan, internet, isEarlier), waitMs: Infinity };
    if (firsts.has(room)) later.push(visit);
    else firsts.set(room, visit.page);
    const sinceMs = time.nowMs;
    visit.page.onEvent = (event) => {
      count(event);
      if (event.type === 'neighbor-up') visit.waitMs = Math.min(visit.waitMs, time.nowMs - sinceMs);
    };
    visit.page.listenerOf = () => ({ whispered() {}, asked: String, unreached() {} });
    await visit.page.start();
    await visit.page.open(false);
    for (const { app } of visit.page.rooms.values()) app.present(plan.name).catch(machine.uncaught);
    await time.pass(gapMs);
  }
  await time.pass(afterMs / 2);
  const checksBefore = machine.signatureChecks;
  await time.pass(afterMs / 2);
  const idleChecks = (machine.signatureChecks - checksBefore) / pages / (afterMs / 2_000);

  const relayBytesPerPage = Math.round(relay.sentBytes / pages);
  const dials = spreadOf(internet.hosts.slice(1).map(({ circuits }) => circuits));
  for (const [room, page] of firsts) page.say(room, room);
  await time.pass(LINE_MS);
  const leftOut = later.filter(({ room, page }) => !page.heard.has(room)).length;
  for (const computer of internet.hosts as Computer[]) computer.kill();
  if (errors.length > 0) throw errors[0];
  return { waitMs: spreadOf(later.map(({ waitMs }) => waitMs)), dials, relayBytesPerPage, idleChecks, leftOut, events };
}
