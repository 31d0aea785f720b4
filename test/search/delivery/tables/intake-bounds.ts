/** The bounds on what a listener, a topic's reader or a node takes in. */
const OF_TARGETS = { percent: 30, crowdedPercent: 85, requires: 'targets' } as const;
const OF_TOPICS = { percent: 2, crowdedPercent: 45, load: [{ do: 'joinLate', by: 'Bob' }] } as const;

const LINES = { do: 'say', by: 'Bob', count: 4, bytes: 900, stays: true } as const;
const UNHEARD_LINES = [
  { do: 'visit', by: 'Cat' },
  LINES,
  { do: 'visit', by: 'Cat', hasty: true, briefMs: 2_000, killed: true },
  LINES,
  ...OF_TOPICS.load,
] as const;
const QUOTE = [
  { do: 'say', by: 'Ann', stays: true },
  { do: 'quote', by: 'Bob', hasty: true },
] as const;
const BOB_ONLINE = { do: 'visit', by: 'Bob', stays: true } as const;
const ECHO_GUARD = 'wrapper/events/echo-guard.ts';

export const INTAKE_BOUNDS = {
  // Only Cat sets it, since a limit that all share refuses the call.
  maxPayloadBytes: {
    percent: 3,
    crowdedPercent: 35,
    values: [24_576],
    load: [
      { do: 'say', by: 'Bob', bytes: 25_000 },
      { do: 'meet', by: 'Ann' },
    ],
    gauge: ['marks/rumor-format.ts', 'bytes.length - MARK_AT - markLength > maxPayloadBytes'],
  },
  maxUnread: {
    ...OF_TOPICS,
    percent: 4,
    values: [2],
    load: UNHEARD_LINES,
    gauge: ['base/util/unread-queue.ts', 'this.length > maxUnread'],
  },
  maxUnreadBytes: {
    ...OF_TOPICS,
    percent: 4,
    values: [1_024],
    load: UNHEARD_LINES,
    gauge: ['base/util/unread-queue.ts', 'this.#bytes > maxUnreadBytes'],
  },
  MAX_RECENT: {
    ...OF_TOPICS,
    values: [2],
    gauge: ['runtime/exchange/rumor-sender.ts', 'count <= MAX_RECENT', '!value'],
  },
  MAX_RECENT_BYTES: {
    ...OF_TOPICS,
    values: [2_048],
    gauge: ['runtime/exchange/rumor-sender.ts', 'bytes += sizes[slot]!', 'value > MAX_RECENT_BYTES'],
  },
  MAX_PENDING_ECHOES: {
    ...OF_TARGETS,
    constant: 'MAX_PENDING',
    values: [3],
    load: [BOB_ONLINE, { do: 'say', by: 'Ann', count: 5 }, { do: 'visit', by: 'Bob' }],
    gauge: [ECHO_GUARD, 'this.#pending.size <= MAX_PENDING', '!value'],
  },
  MAX_REPEATS: {
    ...OF_TARGETS,
    values: [0],
    load: [{ do: 'meet', by: 'Ann' }, { do: 'visit', by: 'Bob' }, BOB_ONLINE, ...QUOTE],
    gauge: [ECHO_GUARD, '(run.count + 1) % (MAX_REPEATS + 1)', 'value === 0'],
  },
} as const;
