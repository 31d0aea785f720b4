/**
 * The scenario `removal`: six members of a group are never online together, and sync only through a keeper. One is
 * removed, and turns malicious. Measures what the removed member still reads, and what the others lose. A second run
 * adds a colluding keeper, which about once a day rolls back to its state before the removal. The groups
 * alternate between protocols v3 and v2.
 */
import { seededRandom, type Random } from '../../../base/random.ts';
import type { ScenarioOutcome, ScenarioOptions } from '../scenarios/scenario-setup.ts';
import { TraceHash } from '../trace-hash.ts';
import { garbage, SimulatedKeeper, syncAll, SimulatedMember } from './simulated-member.ts';

/**
 * The results of the scenario `removal`, in which a removed group member attacks the group. They count only the
 * messages sent after the removal.
 * @beta
 */
export interface RemovalFigures {
  /** Messages that the removed member reads, although their authors knew of the removal. */
  readonly read: number;
  /**
   * Deliveries (one message to one remaining member) that the keeper fails to make. `expected` is the number of
   * deliveries that it should make.
   */
  readonly lost: number;
  readonly expected: number;
  /**
   * The simulation of a removed member's attack runs twice: with an honest keeper, and with a keeper that colludes with
   * the removed member. These three fields are results of the latter run. `readWithHelp` counts the messages that the
   * removed member can read, although their authors knew of the removal. `lateWithHelp` counts the deliveries (one
   * message to one remaining member) that are missing after the members have synced only through the keeper.
   * `lostWithHelp` counts those still missing after the members finally sync directly with each other.
   */
  readonly readWithHelp: number;
  readonly lostWithHelp: number;
  readonly lateWithHelp: number;
  /**
   * The share of the remaining members whose apps got a warning that the keeper has lost data. It is measured in the
   * scenario's second simulation, in which the keeper helps the removed member by repeatedly rolling back to its state
   * before the removal.
   */
  readonly warnedShare: number;
}

interface Count {
  read: number;
  expected: number;
  /** Deliveries missing before all members finally meet. `lost` counts those still missing afterwards. */
  missing: number;
  lost: number;
  warned: number;
}

const FRIENDS = 6;
const [REMOVAL_DAY, DAYS] = [2, 8] as const;
const DAY_MS = 86_400_000;

export function runRemoval({ seed, messages, progress }: ScenarioOptions): ScenarioOutcome<RemovalFigures> {
  const trace = new TraceHash();
  const groups = Math.ceil(messages / ((FRIENDS - 1) * (DAYS - REMOVAL_DAY)));
  const run = (isHelping: boolean): Count => {
    const sum: Count = { read: 0, expected: 0, missing: 0, lost: 0, warned: 0 };
    for (let circle = 1; circle <= groups; circle += 1) {
      const count = runGroup(seededRandom(`${seed} ${circle}`), circle % 2 === 1 ? 3 : 2, isHelping);
      for (const field of Object.keys(sum) as (keyof Count)[]) {
        sum[field] += count[field];
        trace.add(count[field]);
      }
      progress(`${isHelping ? 'with' : 'without'} help: circle ${circle} of ${groups}`);
    }
    return sum;
  };
  const [alone, helped] = [run(false), run(true)];
  return {
    traceHash: trace.toString(),
    figures: {
      read: alone.read,
      lost: alone.missing,
      expected: alone.expected,
      readWithHelp: helped.read,
      lostWithHelp: helped.lost,
      lateWithHelp: helped.missing,
      warnedShare: helped.warned / (groups * (FRIENDS - 1)),
    },
  };
}

function runGroup(random: Random, rules: 2 | 3, isHelping: boolean): Count {
  const keeper = new SimulatedKeeper();
  const first = new SimulatedMember(random, keeper, rules);
  const all = [
    first,
    ...Array.from({ length: FRIENDS - 1 }, () => new SimulatedMember(random, keeper, rules, first.id)),
  ];
  const removed = all.at(-1)!;
  const others = all.slice(0, -1);
  for (const { id } of all.slice(1)) first.act((core) => core.membership.admit(id, false, 'friend'));
  syncAll(all);
  const sent: string[] = [];
  /** The messages whose authors did not yet know of the removal. */
  const early = new Set<string>();
  for (let day = 0; day < DAYS; day += 1) {
    const isOver = day >= REMOVAL_DAY;
    for (const one of day === REMOVAL_DAY ? all : shuffled(all, random)) {
      keeper.network.nowMs += DAY_MS / FRIENDS;
      if (one === removed && isOver) attack(removed, keeper, others);
      else
        one.visit((core) => {
          if (day === REMOVAL_DAY && one === first) core.membership.remove([removed.id]);
          const text = `${day} ${all.indexOf(one)}`;
          if (isOver) sent.push(text);
          if (core.members.mayRead(removed.id)) early.add(text);
          core.append({ data: text });
        });
      if (isHelping && isOver && random.below(FRIENDS) === 0) keeper.rollBack();
    }
    if (day === REMOVAL_DAY - 1) keeper.backUp(all.map(({ id }) => id));
  }
  for (const one of others) one.visit(() => undefined);
  const missing = missingAt(others, sent);
  syncAll(all);
  return {
    read: sent.filter((text) => removed.texts.has(text) && !early.has(text)).length,
    expected: sent.length * (others.length - 1),
    missing,
    lost: missingAt(others, sent),
    warned: others.filter(({ warnings }) => warnings > 0).length,
  };
}

function missingAt(members: readonly SimulatedMember[], sent: readonly string[]): number {
  return members.reduce((sum, { texts }) => sum + sent.filter((text) => !texts.has(text)).length, 0);
}

/** The removed member reads all it can, removes the others, overwrites its stores with junk, and floods mailboxes. */
function attack(
  removed: SimulatedMember,
  { stores, mailboxes, network: circle }: SimulatedKeeper,
  others: readonly SimulatedMember[],
): void {
  removed.visit((core) => {
    core.append({ data: 'I am still here' });
    for (const { id } of others) core.membership.remove([id]);
  });
  for (const storeId of removed.storeIds) {
    for (const [chain, [, tip]] of Object.entries(stores.state(storeId).chains)) {
      const [item, summary] = [garbage(100), garbage(100)];
      stores.put(removed.id, { shelf: storeId, chain, after: tip, item, summary, mark: '', whole: 1 });
    }
    stores.close(storeId);
  }
  for (const { id } of others)
    for (let i = 0; i < 100; i += 1) mailboxes.post(removed.id, id, garbage(200), circle.nowMs);
}

function shuffled(all: readonly SimulatedMember[], random: Random): readonly SimulatedMember[] {
  const ranked = all.map((one) => [random.below(2 ** 31), one] as const);
  return ranked.sort(([a], [b]) => a - b).map(([, one]) => one);
}
