/**
 * `keepers`: offline delivery in groups of eight, whose members are each online for an hour a day and send one message
 * a day. Measures how many messages arrive in time, without and with keepers. Sans-I/O.
 */
import { MessageLog, type Entry } from '../../../extensions/groups/messages/message-log.ts';
import type { Replica } from '../../../extensions/groups/sync/anti-entropy.ts';
import type { PeerId } from '../../../base/ids.ts';
import { seededRandom, type Random } from '../../../base/random.ts';
import { KeeperNetwork, SimulatedClient, HonestKeeper } from '../keepers/keeper-network.ts';
import { bytesOf, dataIn, PLAIN } from '../keepers/unencrypted-codec.ts';
import { TraceHash } from '../trace-hash.ts';
import type { ScenarioOutcome, ScenarioOptions } from './scenario-setup.ts';

/**
 * The results of the scenario `keepers`. Each share is out of all expected deliveries, which are one for each message
 * and each member other than its author.
 * @beta
 */
export interface KeepersFigures {
  /**
   * Share of the expected message deliveries that happen within a day, if there is no keeper and each member is online
   * at a fixed hour. `dailyShare` is that share with one keeper that is always online, and `dailyPartTimeShare` with
   * four keepers that are each online for 8 h a day.
   */
  readonly dailyAloneShare: number;
  readonly dailyShare: number;
  readonly dailyPartTimeShare: number;
  /**
   * Share of the expected message deliveries that happen within a day, if there is one keeper and members are online at
   * a random hour each day. `anyHourOnlineShare` is the share whose receiver was online at all within that day.
   */
  readonly anyHourShare: number;
  readonly anyHourOnlineShare: number;
  /**
   * Share of the expected message deliveries that happen within two days, if there is one keeper and members are online
   * at a random hour each day.
   */
  readonly anyHourTwoDaysShare: number;
  /**
   * The number of duplicate deliveries of a message to a member in the simulation. The next field, `lost`, is the
   * number of expected deliveries that never happened, in the runs that have an always-online keeper.
   */
  readonly repeated: number;
  readonly lost: number;
  /**
   * The bytes that a member uploads to one keeper per day. The next field, `receivedBytesPerDay`, is the bytes that the
   * member downloads from that keeper per day.
   */
  readonly sentBytesPerDay: number;
  readonly receivedBytesPerDay: number;
}

interface Setting {
  readonly keepers: number;
  /** How long keepers are online each day. */
  readonly hours: number;
  readonly isDaily: boolean;
}

interface Count {
  pairs: number;
  day: number;
  online: number;
  twoDays: number;
  ever: number;
  repeated: number;
  sent: number;
  received: number;
}

const MEMBERS = 8;
const DAYS = 10;
const [MINUTE_MS, HOUR_MS, DAY_MS] = [60_000, 3_600_000, 86_400_000] as const;

export function runKeepers({ seed, messages, progress }: ScenarioOptions): ScenarioOutcome<KeepersFigures> {
  const trace = new TraceHash();
  const groups = Math.ceil(messages / (MEMBERS * DAYS));
  const run = (name: string, setting: Setting): Count => {
    const sum: Count = { pairs: 0, day: 0, online: 0, twoDays: 0, ever: 0, repeated: 0, sent: 0, received: 0 };
    for (let circle = 1; circle <= groups; circle += 1) {
      const count = runGroup(setting, seededRandom(`${seed} ${circle}`), trace);
      for (const field of Object.keys(sum) as (keyof Count)[]) sum[field] += count[field];
      progress(`${name}: circle ${circle} of ${groups}`);
    }
    return sum;
  };
  const alone = run('daily hour, alone', { keepers: 0, hours: 24, isDaily: true });
  const daily = run('daily hour', { keepers: 1, hours: 24, isDaily: true });
  const partTime = run('daily hour, four keepers for 8 h', { keepers: 4, hours: 8, isDaily: true });
  const any = run('any hour', { keepers: 1, hours: 24, isDaily: false });
  const days = groups * MEMBERS * (DAYS + 2);
  return {
    traceHash: trace.toString(),
    figures: {
      dailyAloneShare: alone.day / alone.pairs,
      dailyShare: daily.day / daily.pairs,
      dailyPartTimeShare: partTime.day / partTime.pairs,
      anyHourShare: any.day / any.pairs,
      anyHourOnlineShare: any.online / any.pairs,
      anyHourTwoDaysShare: any.twoDays / any.pairs,
      repeated: alone.repeated + daily.repeated + partTime.repeated + any.repeated,
      lost: daily.pairs - daily.ever + any.pairs - any.ever,
      sentBytesPerDay: daily.sent / days,
      receivedBytesPerDay: daily.received / days,
    },
  };
}

/** A simulated group member with a message log. `receivedMs` has the time at which it received each message. */
class Friend {
  readonly member: SimulatedClient;
  readonly receivedMs = new Map<string, number>();
  repeated = 0;
  readonly #network: KeeperNetwork;
  readonly #log = new MessageLog(() => Infinity);

  constructor(circle: KeeperNetwork, number: number) {
    this.#network = circle;
    this.member = new SimulatedClient(circle, idOf(number), { log: this.#replica() });
  }

  /** Writes a new message to this member's log. @returns its log entry, to deliver to the members who are online */
  append(): Entry {
    const author = this.member.id;
    // The simulated entry has no real content, but is as large as a real, signed entry with a message of 40 bytes.
    const entry: Entry = {
      author,
      number: this.#log.high(author) + 1,
      at: 0,
      order: 0,
      data: null,
      link: '',
      signed: new Uint8Array(168),
    };
    this.receive(entry);
    this.member.hurry('log');
    return entry;
  }

  receive(entry: Entry): boolean {
    if (!this.#log.add(entry)) return false;
    const name = nameOf(entry);
    if (this.receivedMs.has(name)) this.repeated += 1;
    this.receivedMs.set(name, this.#network.nowMs);
    return true;
  }

  /** Runs anti-entropy in both directions with a member who is online at the same time. */
  syncWith(other: Friend): void {
    for (const entry of other.#log.missing(this.#log.summary(), Infinity)) this.receive(entry);
    for (const entry of this.#log.missing(other.#log.summary(), Infinity)) other.receive(entry);
  }

  #replica(): Replica {
    return {
      summary: () => this.#log.summary(),
      lacks: (theirs) => this.#log.lacks(theirs),
      missing: (theirs, maxBytes) => {
        const entries = this.#log.missing(theirs, maxBytes);
        return entries.length === 0
          ? undefined
          : bytesOf(
              entries.map(({ author, number }) => [author, number]),
              168 * entries.length,
            );
      },
      merge: (bytes) => {
        const list = dataIn(bytes) as readonly (readonly [PeerId, number])[];
        const added = list.filter(([author, number]) =>
          this.receive({ author, number, at: 0, order: 0, data: null, link: '', signed: new Uint8Array(168) }),
        );
        return added.length > 0;
      },
    };
  }
}

function runGroup({ keepers, hours, isDaily }: Setting, random: Random, trace: TraceHash): Count {
  const circle = new KeeperNetwork(PLAIN);
  const friends = Array.from({ length: MEMBERS }, (_, i) => new Friend(circle, i + 1));
  const ids = Array.from({ length: keepers }, (_, i) => idOf(100 + i));
  for (const id of ids) circle.addKeeper(new HonestKeeper(circle, id));
  const startMs = circle.nowMs;
  const sent: { readonly name: string; readonly by: Friend; readonly atMs: number }[] = [];
  const events: { readonly atMs: number; readonly run: () => void }[] = [];
  /** The intervals in which each member is online. */
  const sessions = new Map<Friend, (readonly [fromMs: number, toMs: number])[]>();
  const plan = (lengthMs: number, begin: (atMs: number) => void): void => {
    const habitMs = random.below(DAY_MS);
    for (let day = 0; day < DAYS + 2; day += 1) {
      const inDayMs = isDaily ? habitMs + random.below(HOUR_MS) - HOUR_MS / 2 : random.below(DAY_MS - lengthMs);
      begin(startMs + DAY_MS + day * DAY_MS + inDayMs);
    }
  };
  for (const friend of friends) {
    const online: (readonly [number, number])[] = [];
    sessions.set(friend, online);
    plan(HOUR_MS, (fromMs) => {
      const others = (): readonly Friend[] => friends.filter((other) => other !== friend && other.member.isOnline);
      events.push({
        atMs: fromMs,
        run: () => (others().forEach((other) => friend.syncWith(other)), circle.come(friend.member)),
      });
      events.push({ atMs: fromMs + HOUR_MS, run: () => circle.go(friend.member) });
      online.push([fromMs, fromMs + HOUR_MS]);
      if (online.length > DAYS) return;
      const atMs = fromMs + MINUTE_MS + random.below(HOUR_MS - 2 * MINUTE_MS);
      events.push({
        atMs,
        run: () => {
          const entry = friend.append();
          sent.push({ name: nameOf(entry), by: friend, atMs: circle.nowMs });
          for (const other of others()) other.receive(entry);
        },
      });
    });
  }
  for (const id of ids) {
    if (hours === 24) circle.setKeeperOnline(id);
    else
      plan(hours * HOUR_MS, (fromMs) => {
        events.push({ atMs: fromMs, run: () => circle.setKeeperOnline(id) });
        events.push({ atMs: fromMs + hours * HOUR_MS, run: () => circle.setKeeperOnline(id, false) });
      });
  }
  for (const { atMs, run } of events.sort((a, b) => a.atMs - b.atMs)) {
    while (circle.nowMs + MINUTE_MS <= atMs && friends.some(({ member }) => member.isOnline)) circle.run(1, MINUTE_MS);
    circle.nowMs = Math.max(circle.nowMs, atMs);
    run();
  }
  const count: Count = { pairs: 0, day: 0, online: 0, twoDays: 0, ever: 0, repeated: 0, sent: 0, received: 0 };
  for (const { name, by, atMs } of sent) {
    for (const friend of friends) {
      if (friend === by) continue;
      const lateMs = (friend.receivedMs.get(name) ?? Infinity) - atMs;
      trace.add(Number.isFinite(lateMs) ? lateMs : 0);
      count.pairs += 1;
      if (lateMs <= DAY_MS) count.day += 1;
      if (lateMs <= 2 * DAY_MS) count.twoDays += 1;
      if (lateMs < Infinity) count.ever += 1;
      if (sessions.get(friend)!.some(([fromMs, toMs]) => fromMs < atMs + DAY_MS && toMs > atMs)) count.online += 1;
    }
  }
  for (const { repeated, member } of friends) {
    count.repeated += repeated;
    count.sent += member.traffic.sentBytes;
    count.received += member.traffic.receivedBytes;
  }
  return count;
}

function idOf(number: number): PeerId {
  return number.toString(16).padStart(64, '0') as PeerId;
}

function nameOf({ author, number }: Pick<Entry, 'author' | 'number'>): string {
  return `${author} ${number}`;
}
