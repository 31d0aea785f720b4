/**
 * The bounds that can drop users' data, and two sizes at which its layout changes. A name in capitals is a constant,
 * which the search's bundle makes a variable. The bundle also adds the gauges, so the product has no code for them.
 */
import type { Change } from '../../pool.ts';
import type { Feature, Outline } from '../history.ts';
import { COUNT_BOUNDS, MEETING, QUESTION } from './count-bounds.ts';
import { INTAKE_BOUNDS } from './intake-bounds.ts';
import { WITH_OUTBOX } from './settings.ts';

const KIB = 1_024;

export interface Bound extends Feature {
  /** One burst reaches each. */
  readonly values: readonly number[];
  /** The burst, which the generator may add to a history. */
  readonly load: readonly Outline[];
  /** A longer one for crowded seeds, which needs no luck. */
  readonly sureLoad?: readonly Outline[];
  readonly crowdedPercent?: number;
  /** The turn of its burst in a crowded seed, if not that of its steps. */
  readonly turn?: number;
  /** In a file of `src`: an expression whose `value` is true at the bound, or else meets the condition. */
  readonly gauge: readonly [file: string, expression: string, condition?: string];
  /** A second place that enforces it. */
  readonly otherGauge?: Bound['gauge'];
  /** The file of the constant, if not that of the gauge. */
  readonly home?: string;
  /** The name of the constant, if another row has it. */
  readonly constant?: string;
}

const LONG_LINES = [{ do: 'say', count: 14, bytes: 7_000 }] as const;
const MANY_LINES = [{ do: 'say', count: 70, bytes: 900 }] as const;
const REPLIES = [{ do: 'reply', count: 5, bytes: 7_000 }] as const;
const SURE_REPLIES = [...QUESTION, { ...REPLIES[0], by: 'Cat', whom: 'Ann' }, MEETING] as const;
const POSTS = { do: 'post', count: 6, bytes: 7_000, key: 'each', to: 'friends' } as const;
const unreadable = (bytes: number): readonly Outline[] => [
  { do: 'update', by: 'Bob', version: 'without' },
  { do: 'say', by: 'Cat', count: 4, bytes, extra: true, stays: true },
  { do: 'visit', by: 'Bob' },
];
const UNREADABLE = [...unreadable(7_000), { do: 'update', by: 'Bob', version: 'whole' }] as const;

/** Each is drawn by itself, and always with its burst. */
export const RARE_BOUNDS = { ...COUNT_BOUNDS, ...INTAKE_BOUNDS } as const;

const ROWS = {
  maxPayloadWindowBytes: {
    values: [64 * KIB, 128 * KIB, 512 * KIB],
    load: [{ do: 'otherApp' }, { do: 'otherApp' }],
    crowdedPercent: 80,
    gauge: ['runtime/host/journal-truncation.ts', 'this.#drop(position)', 'true'],
  },
  MAX_RUMORS: {
    crowdedPercent: 35,
    values: [64],
    load: MANY_LINES,
    gauge: ['runtime/exchange/rumor-log.ts', 'rumors.capacity * RETAINED_SHARE', 'first >= this.#config.maxRumors'],
    home: 'runtime/host/rumors/stored-log.ts',
  },
  FIRST_CAPACITY: {
    values: [2, 4],
    load: [],
    gauge: ['runtime/exchange/rumor-table.ts', 'new Float64Array(capacity)', 'capacity > FIRST_CAPACITY'],
  },
  CHECKPOINT_AT_REST: {
    values: [4, 64],
    load: [{ do: 'say', count: 70 }],
    sureLoad: [],
    crowdedPercent: 70,
    gauge: [
      'runtime/host/rumors/agent-rumors.ts',
      'this.#exchange.checkpoint(leastRumors, limits.maxPayloadWindowBytes * CHECKPOINT_SHARE)',
    ],
  },
  MAX_EARLY_BYTES: {
    values: [256],
    crowdedPercent: 35,
    load: [
      { do: 'visit', by: 'Bob', stays: true },
      { do: 'visit', by: 'Cat', stays: true },
      { do: 'say', by: 'Ann', count: 4, bytes: 9_000 },
    ],
    gauge: ['runtime/exchange/reorder-buffer.ts', 'this.#bytes + record.length > MAX_EARLY_BYTES'],
  },
  maxSavedBytes: {
    values: [64 * KIB],
    load: [
      { ...POSTS, by: 'Ann' },
      { ...POSTS, by: 'Cat' },
    ],
    gauge: ['extensions/items/core/room.ts', 'tier.oldestOf(tier.largest)', 'true'],
  },
  maxQuarantined: {
    values: [2],
    load: unreadable(100),
    sureLoad: UNREADABLE,
    crowdedPercent: 45,
    gauge: ['wrapper/core/quarantine.ts', 'this.#sizes.size < maxQuarantined', '!value'],
  },
  maxQuarantinedBytes: {
    values: [8 * KIB],
    load: unreadable(7_000),
    sureLoad: UNREADABLE,
    gauge: ['wrapper/core/quarantine.ts', 'this.#bytes + bytes <= maxQuarantinedBytes', '!value'],
  },
  maxHeld: {
    values: [4],
    load: LONG_LINES,
    crowdedPercent: 80,
    sureLoad: [{ do: 'say', count: 6, offline: true }],
    gauge: ['wrapper/core/held-rumors.ts', 'this.#rumors.size + Math.sign(bytes)', 'value >= maxHeld'],
    excludes: ['direct', 'setHops', 'MAX_SIGNERS'],
  },
  MAX_BYTES_PER_PEER: {
    values: [24 * KIB],
    load: REPLIES,
    sureLoad: SURE_REPLIES,
    crowdedPercent: 45,
    gauge: ['runtime/host/lasting/lasting-poke-table.ts', 'queue.bytes <= MAX_BYTES_PER_PEER', '!value'],
  },
  MAX_LETTER_BYTES: {
    values: [16 * KIB],
    load: REPLIES,
    sureLoad: SURE_REPLIES,
    crowdedPercent: 45,
    gauge: ['extensions/items/core/reply-room.ts', 'bytes / MAX_LETTER_BYTES', 'value > 1'],
  },
  MAX_ROUTE_BYTES: {
    values: [12 * KIB],
    load: REPLIES,
    sureLoad: SURE_REPLIES,
    crowdedPercent: 45,
    gauge: ['extensions/items/core/reply-routes.ts', 'this.#shares.totalOf(share) > MAX_ROUTE_BYTES'],
  },
  MAX_EXPIRED_BYTES: {
    values: [8 * KIB],
    load: [...REPLIES, { do: 'wait', days: 70 }],
    sureLoad: [
      ...QUESTION,
      { do: 'reply', by: 'Bob', whom: 'Ann', count: 2, bytes: 5_000 },
      MEETING,
      { do: 'wait', days: 70 },
    ],
    crowdedPercent: 35,
    gauge: ['extensions/items/core/expired-replies.ts', 'this.#shares.total > MAX_EXPIRED_BYTES'],
  },
  MAX_BARE_ENTRIES: {
    values: [4],
    load: [{ do: 'post', count: 6, key: 'each' }],
    crowdedPercent: 40,
    gauge: ['extensions/items/core/room.ts', 'this.#bare.totalOf(largest) > MAX_BARE_ENTRIES'],
  },
  MAX_CHAIN_BYTES: {
    values: [32 * KIB],
    load: REPLIES,
    sureLoad: SURE_REPLIES,
    crowdedPercent: 45,
    gauge: ['extensions/outbox/writing/chain-trimmer.ts', 'chain.bytes - MAX_CHAIN_BYTES', 'value > 0'],
    home: 'extensions/outbox/core/own-chain.ts',
    ...WITH_OUTBOX,
  },
  MAX_BACKUP_BYTES: {
    values: [4 * KIB],
    load: REPLIES,
    sureLoad: SURE_REPLIES,
    crowdedPercent: 45,
    gauge: ['extensions/outbox/backups/backup-chain.ts', 'bytes <= this.#maxBytes', '!value'],
    excludes: ['noOutbox', 'pass', 'maxHeld'],
  },
  quotaBytes: {
    crowdedPercent: 40,
    values: [64 * KIB],
    load: MANY_LINES,
    gauge: ['extensions/outbox/writing/chain-trimmer.ts', '[...this.#port.records.chains]', 'true'],
    ...WITH_OUTBOX,
  },
  ...RARE_BOUNDS,
} as const;

export type Bounds = { readonly [Name in keyof typeof ROWS]?: number };
export const BOUNDS: Readonly<Record<keyof Bounds, Bound>> = ROWS;

/** Makes a constant a variable, which is `small` in the histories that draw a `value` for the bound. */
function variable(file: string, name: string, bound: string, small: string = 'value'): Change {
  const set = `(value) => { USUAL_${name} ??= ${name}; ${name} = value === undefined ? USUAL_${name} : ${small}; }`;
  const changed = `let USUAL_${name} = void PROBES.setters.push(['${bound}', ${set}]), ${name}`;
  return { file: `src/${file}`, code: `const ${name}`, changed };
}

/** Adds the gauges, and makes the constants drawable. */
export function boundChanges(): readonly Change[] {
  const changes = Object.entries(BOUNDS).flatMap(([name, { gauge, otherGauge, home, constant = name }]) => {
    const gauged = (otherGauge ? [gauge, otherGauge] : [gauge]).map(([file, code, condition = 'value']) => ({
      file: `src/${file}`,
      code,
      changed: `((value) => ((${condition}) && PROBES.reached.add('${name}'), value))(${code})`,
    }));
    return name === name.toUpperCase() ? [...gauged, variable(home ?? gauge[0], constant, name)] : gauged;
  });
  // The simulated clock stands still while an app works, so a time slice holds a fixed number of events.
  const slice = variable('runtime/host/agent/agent-runner.ts', 'TURN_MS', 'eventsPerTurn', 'value * LEAST_EVENT_MS');
  // A page of records for an own device must fit into the queue, or it is sent again without end.
  return [
    slice,
    ...changes,
    variable('extensions/items/core/device-sync.ts', 'PAGE_BATCHES', 'MAX_BYTES_PER_PEER', '1'),
  ];
}
