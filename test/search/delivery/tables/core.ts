/** What `--core` draws: one device for each person, links, and lines. Each person's app differs from the others. */
import type { Choice, Drawn, History, Outline, Person, Step } from '../history.ts';
import type { Bounds } from './bounds.ts';
import { MANNERS } from './manners.ts';
import type { Kind } from './steps.ts';

const ON = [true] as const;
export const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan'] as const;
export const LABELS = ['family', 'work'] as const;
const WHOS = ['mutuals', 'targets', 'pals', 'anybody', ...LABELS] as const;
/** These operators keep the order, and delay each line by a microtask, or the odd ones by a microtask or a timer. */
const IN_ORDER = ['awaits', 'looksUp', 'delaysOdd'] as const;
/** These change a line for one person: at once, after a delay, and in a new object. The last drops its readers. */
const EDITS = ['edits', 'editsLater', 'rewrites', 'unaddresses'] as const;

/** A value of `hear` or `tell`, with a label by its name. */
export type WhosName = (typeof WHOS)[number];

/** These hold for everybody. */
export const CORE_SETTINGS = {
  graph: { percent: 40, values: ['triangle', 'triangle', 'square'] },
  /** `hear` and `tell` default to `anybody`, and Dan takes part even if he is nobody's friend. */
  open: { percent: 22, values: ON },
  /** Bob has dropped Ann or Cat, or she has dropped him. By default, the two still hear and tell each other. */
  oneWay: { percent: 35, values: ['Ann drops Bob', 'Bob drops Ann', 'Bob drops Cat', 'Cat drops Bob'] },
  /** Everybody is offline at the first step. */
  asleep: { percent: 25, values: ON },
  hops: { percent: 30, values: [1, 1, 3] },
  pass: { percent: 18, values: ['coin', 'coin', 'stem'] },
  /** The marks lack `repeat`, as those of the manual's agent do. No target can then take part. */
  byContent: { percent: 30, values: ON },
  /** The computers are so slow that a burst takes several turns of the event loop. */
  eventsPerTurn: { percent: 50, values: [2, 4] },
  unsigned: { percent: 35, values: ON },
  addressed: { percent: 55, values: ['lines'], excludes: ['pass', 'byContent'] },
} as const satisfies Record<string, Choice>;

/**
 * These hold for one person, as in `tellOfAnn`. `percent` is the share of the seeds in which anybody has the trait.
 * Code that filters, refuses or throws does so for the *odd* lines, which are one in four.
 */
export const TRAITS = {
  /** Without it, an agent that saves which lines it has got. `offering` is the manual's, and `stream` is `{}`. */
  form: { percent: 90, values: ['handlers', 'emitter', 'stream', 'offering'] },
  /** An emitter's listener, or the subscriber of a stream, comes some seconds after the start. */
  late: { percent: 40, values: ON },
  /** It takes one line at a time, in a loop around `once` or `firstValueFrom`, and pauses in between. */
  loops: { percent: 35, values: ON },
  /** So few lines wait for a listener before the log's reader pauses. */
  maxUnread: { percent: 30, values: [2] },
  /** A target's app sends every third line with `publish`. */
  alsoPublishes: { percent: 30, values: ON },
  /** The app writes to each friend whom its status shows as online for the first time. */
  greets: { percent: 30, values: ON, requires: 'addressed' },
  /** It adds a default, drops a field, or drops the field that names a line's reader. */
  schema: { percent: 45, values: ['defaults', 'defaults', 'drops', 'forgets'] },
  version: { percent: 25, values: ['without', 'strict'] },
  /** With the last two, an agent returns an Observable, which emits at once or after a delay. */
  handler: { percent: 55, values: ['slow', 'slow', 'slow', 'throws', 'emits', 'observes'] },
  /** The manual's agent returns a promise of its effects. */
  onPoke: { percent: 20, values: ['slow'] },
  /** The manual's agent offers every line, also under `repeat` and `signed`. */
  offersAll: { percent: 30, values: ON },
  /** It throws at the first subscription of each peer in a run. */
  onWatch: { percent: 25, values: ['slow', 'throws'] },
  /** `rebuilds` emits a new object for the odd lines, after a delay. `ends` completes after the first odd line. */
  incoming: { percent: 40, values: ['delays', 'filters', 'throws', 'retries', 'rebuilds', 'ends', ...IN_ORDER] },
  /** `local` sets `hops: 0`, `rebuilds` emits a new object after a delay, and `overtakes` delays the odd lines. */
  outgoing: {
    percent: 50,
    values: ['delays', 'filters', 'throws', 'local', 'rebuilds', 'overtakes', ...IN_ORDER, ...EDITS],
  },
  accept: { percent: 20, values: ['all', 'all', 'refuses', 'throws'] },
  /** A write takes this long, so that events overlap with it. */
  writeMs: { percent: 35, values: [5, 30, 30, 500] },
  closeTimeoutMs: { percent: 20, values: [50] },
  hops: { percent: 25, values: [0, 1, 1, 3] },
  /** The app states no `hops`, which then follow `tell`. */
  omitsHops: { percent: 25, values: ON, excludes: ['pass'] },
  hear: { percent: 30, values: WHOS },
  tell: { percent: 45, values: WHOS },
  pass: { percent: 70, values: [false, false, true, 'stem'], requires: 'pass' },
  durable: { percent: 22, values: [false] },
  maxHops: { percent: 10, values: [1, 2] },
  pinConfig: { percent: 10, values: ON },
} as const satisfies Record<string, Choice>;

/** The percentage of the seeds that have each of these bounds, with its burst. */
export const CORE_BOUNDS = {
  MAX_RUMORS: 10,
  maxPayloadWindowBytes: 4,
  maxPayloadBytes: 4,
  maxQuarantined: 3,
  maxHeld: 4,
  FIRST_CAPACITY: 10,
  CHECKPOINT_AT_REST: 4,
  MAX_EARLY_BYTES: 3,
} as const satisfies Bounds;

/** A burst in one tick overflows a small log while its readers are connected. */
export const OVERFLOW: readonly Outline[] = [{ do: 'meet' }, { do: 'say', atOnce: 100, count: 1, stays: true }];

/** The steps beside `say` and `visit`, with the values of their fields. */
export const CORE_STEPS = {
  meet: {},
  wait: { days: [0.005, 0.02, 1, 20] },
  label: { whom: PEOPLE, label: LABELS },
  block: { whom: PEOPLE },
  part: { whom: PEOPLE },
  invite: {},
  tell: { whos: WHOS },
  hear: { whos: WHOS },
  setHops: { hops: [0, 1, 2, 3], pass: [false, true, 'stem'] },
  update: { version: ['without', 'strict', 'volatile', 'whole'] },
  closeApp: {},
  farewell: {
    whom: PEOPLE,
    change: ['blocked', 'blocked', 'friends', 'family', 'tell'],
    toAll: [false, true],
    andBack: [false, false, true],
    inHandler: [false, true],
    awaited: [false, true],
  },
  quit: { atOnce: [3, 12, 40], turnMs: [0, 20, 500, 2_500] },
  closeAtLine: {},
  tick: {},
  crashLoop: {},
  deal: {},
  misuse: {},
  batch: { batching: ['groups', 'spreads', 'rebuilds'], whom: PEOPLE, andBack: [false, true] },
  otherNetwork: {},
} as const satisfies { readonly [Name in Step['do']]?: Kind['args'] };

interface Interruption {
  /** The reader gets one of these, by which lines wait for its app. */
  readonly traits: readonly Traits[];
  steps(say: Step, reactions: readonly [Step, ...Step[]], afterMs: number): readonly Step[];
}

/** Lines wait for an app only for seconds, so these scenes let its user act just then. */
export const INTERRUPTIONS: readonly Interruption[] = [
  {
    traits: [{ handler: 'slow' }, { handler: 'slow', form: 'handlers' }],
    steps: (say, reactions, afterMs) => [
      { do: 'visit', by: reactions[0].by, hasty: true, stays: true },
      { ...say, briefMs: afterMs },
      ...reactions.map((reaction) => ({ ...reaction, hasty: true as const })),
    ],
  },
  {
    traits: [
      { handler: 'slow' },
      { form: 'stream', late: true },
      { form: 'emitter', late: true },
      { form: 'stream', late: true, maxUnread: 2 },
      { form: 'emitter', late: true, loops: true },
    ],
    steps: (say, [reaction, ...others], afterMs) => [
      { do: 'visit', by: reaction.by, hasty: true, briefMs: 1 },
      say,
      { ...reaction, soonMs: afterMs },
      ...others.map((other) => ({ ...other, hasty: true as const })),
    ],
  },
];

/** A change of trust and its undoing, each behind a burst. Two steps that are drawn apart seldom name one friend. */
export const SECOND_THOUGHTS: readonly (readonly Omit<Step, 'by'>[])[] = [
  [{ do: 'block' }, { do: 'block' }],
  [{ do: 'part' }, { do: 'part' }],
  [{ do: 'label' }, { do: 'label' }],
  [{ do: 'tell', whos: 'family' }, { do: 'label' }, { do: 'label' }],
];

type Act = Omit<Step, 'by'>;

const BLOCK: Act = { do: 'block', stays: true };
const LEAVE: Act = { do: 'visit', briefMs: 1 };

export const REACTIONS: readonly (readonly [Act, ...Act[]])[] = [
  [BLOCK],
  [BLOCK],
  [
    { ...BLOCK, briefMs: 1 },
    { ...LEAVE, killed: true },
  ],
  [
    { ...BLOCK, briefMs: 1 },
    { do: 'closeApp', briefMs: 1, stays: true },
    { do: 'visit', stays: true },
  ],
  [{ do: 'part', briefMs: 60, stays: true }, BLOCK],
  [{ do: 'block', briefMs: 1 }],
  [LEAVE],
  [{ ...LEAVE, killed: true }],
  [{ do: 'visit', fullDisk: true, stays: true }],
  [{ do: 'update' }],
  [{ do: 'part', burst: 3, stays: true }],
  [{ do: 'invite', burst: 3, stays: true }],
];

interface Scene {
  /** The lead gets one of these. */
  readonly traits: readonly Traits[];
  readonly settings?: History['settings'];
  steps(lead: Person, friend: Person): readonly Outline[];
}

const HASTE = { hasty: true, stays: true } as const;
const backlog = (lead: Person, friend: Person, more?: Partial<Step>): readonly Outline[] => [
  { ...LEAVE, by: lead, hasty: true },
  { do: 'say', by: friend, atOnce: 6, ...HASTE, ...more },
];
/** By then, all subscriptions have stood for long enough. */
const farewell = (by: Person): readonly Outline[] => [
  { do: 'meet', by },
  { do: 'farewell', by, soonMs: 45_000, stays: true },
];

/** Each needs a trait, a step and a moment together, which rows that are drawn apart seldom give. */
export const SCENES: readonly Scene[] = [
  { traits: [{}, { form: 'handlers', handler: 'slow' }, { handler: 'slow' }, { writeMs: 30 }], steps: farewell },
  { traits: [{}, { form: 'emitter' }], settings: { eventsPerTurn: 2 }, steps: farewell },
  {
    traits: [{ form: 'emitter' }, { form: 'handlers' }, { form: 'emitter', closeTimeoutMs: 50 }, {}],
    settings: { eventsPerTurn: 2 },
    steps: (by) => [{ do: 'quit', by, atOnce: 40 }],
  },
  {
    traits: [{ writeMs: 500 }, { writeMs: 500, closeTimeoutMs: 50 }],
    steps: (by) => [{ do: 'tick', by, briefMs: 300 }],
  },
  {
    traits: [{ writeMs: 500 }],
    steps: (by) => [
      { do: 'say', by, unawaited: true, briefMs: 60, stays: true },
      { do: 'say', by, unawaited: true, briefMs: 60, ...HASTE },
      { do: 'closeApp', by, hasty: true, briefMs: 1 },
    ],
  },
  {
    traits: [{ handler: 'emits' }, { handler: 'observes' }, { incoming: 'looksUp' }, { incoming: 'awaits' }],
    settings: { eventsPerTurn: 2 },
    steps: (by, friend) => [...backlog(by, friend), { do: 'visit', by, hasty: true }],
  },
  {
    traits: [{ handler: 'emits' }, { handler: 'observes' }],
    settings: { eventsPerTurn: 2 },
    steps: (by) => [{ do: 'closeAtLine', by }],
  },
  {
    traits: [
      { outgoing: 'looksUp' },
      { outgoing: 'overtakes' },
      { outgoing: 'looksUp', form: 'emitter', alsoPublishes: true },
      { outgoing: 'delaysOdd', form: 'offering', onPoke: 'slow' },
    ],
    settings: { eventsPerTurn: 2 },
    steps: (by) => [{ do: 'say', by, atOnce: 12 }],
  },
  {
    traits: [{ handler: 'slow' }, { handler: 'slow', form: 'handlers' }],
    settings: { unsigned: true },
    steps: (by, whom) => [
      { do: 'visit', by, ...HASTE },
      { do: 'say', by: whom, atOnce: 6, briefMs: 300, ...HASTE },
      { do: 'part', by, whom, briefMs: 300, ...HASTE },
      { do: 'block', by, whom, hasty: true },
    ],
  },
  {
    traits: [{}],
    steps: (by, whom) => [
      { do: 'meet', by },
      { do: 'block', by, whom, ...HASTE },
      { do: 'deal', by: whom, ...HASTE },
    ],
  },
  {
    traits: [{}],
    steps: (by) => [
      { do: 'meet', by },
      { do: 'batch', by, ...HASTE },
    ],
  },
  {
    traits: [{ tell: 'anybody', hear: 'anybody' }],
    steps: (by) => [
      { do: 'wait', by, days: 0.005 },
      { do: 'say', by, hasty: true, briefMs: 300 },
      { do: 'otherNetwork', by },
    ],
  },
  { traits: [{}, { form: 'handlers' }], steps: (by, friend) => [...backlog(by, friend), { do: 'crashLoop', by }] },
  {
    traits: [{ version: 'without' }, { version: 'without', form: 'handlers', handler: 'slow' }],
    steps: (by, friend) => [
      { do: 'visit', by, ...HASTE },
      { do: 'say', by: friend, atOnce: 6, extra: true, ...HASTE },
      { do: 'update', by, version: 'whole' },
      { do: 'say', by: friend, ...HASTE },
      { do: 'crashLoop', by },
    ],
  },
];

const { extra, count, hasty, offline, cutAfterBytes, fullDisk, crashBeforeWrite, crashAfterWrite, briefMs, killed } =
  MANNERS;

const NEW_MANNERS = {
  /** This many lines go ahead of the step's own call, in the same tick. */
  burst: { percent: 55, values: [3, 12, 40] },
  /** Nobody awaits the calls, so they overlap with the next step. */
  unawaited: { percent: 30, values: ON },
  /** The user acts this soon after opening the app. */
  soonMs: { percent: 35, values: [300, 1_500] },
  failWrite: MANNERS.failWrite,
  /** One read fails, counted from the start of the visit. A rejected start is repeated. */
  failRead: { percent: 20, values: [2, 5, 9, 12, 14, 16, 18, 20, 23] },
  /** One write fails at each other device. */
  othersFailWrite: { percent: 30, values: [1, 2, 2, 3] },
} as const satisfies Record<string, Choice>;

export const CORE_MANNERS = {
  ...{ extra, count, hasty, offline, cutAfterBytes, fullDisk, crashBeforeWrite, crashAfterWrite, briefMs, killed },
  ...NEW_MANNERS,
  bytes: { percent: 30, values: [100, 2_000] },
} as const satisfies Record<string, Choice>;

export type CoreManners = Drawn<typeof NEW_MANNERS>;

/** Only `--outbox` draws an `onWatch` that refuses. */
export type Traits = Omit<Drawn<typeof TRAITS>, 'onWatch'> & { readonly onWatch?: 'slow' | 'throws' | 'refuses' };

export type CoreSettings = Drawn<
  Pick<typeof CORE_SETTINGS, 'open' | 'oneWay' | 'asleep' | 'byContent' | 'eventsPerTurn'>
> & {
  readonly [Name in keyof Traits as `${Name}Of${Person}`]?: Traits[Name];
} & {
  readonly core?: true;
  /** The nodes turn `outbox` on only after the last step. */
  readonly outboxLater?: true;
  /** The sweep's fault, at the person `faultAt`. `faultWrite` counts that node's writes since the first step. */
  readonly fault?: 'fails' | 'killedBefore' | 'killedAfter' | 'losesPower';
  readonly faultAt?: Person | 'Relay';
  readonly faultWrite?: number;
  /** This read fails. It needs no `fault`. */
  readonly faultRead?: number;
};

export type Setup = Traits & Required<Pick<Traits, 'hops' | 'hear' | 'tell' | 'pass'>>;

export const unstatedHops = (tell: unknown, { maxHops = 15 }: Traits): number => (tell === 'anybody' ? maxHops : 1);

/** A person's traits, with the settings as their defaults, and without the combinations that `withGossip` refuses. */
export function setupOf(settings: History['settings'], person: Person): Setup {
  const given = Object.keys(TRAITS).map((name) => [name, Reflect.get(settings, `${name}Of${person}`)]);
  const traits: Traits = Object.fromEntries(given.filter(([, value]) => value !== undefined));
  const [dropper, , dropped] = settings.oneWay?.split(' ') ?? [];
  const whos = settings.open ? 'anybody' : person === dropper ? 'pals' : person === dropped ? 'targets' : 'mutuals';
  const unstated = traits.omitsHops && unstatedHops(traits.tell ?? whos, traits);
  const hops = unstated ?? traits.hops ?? settings.hops ?? 2;
  const { maxHops = hops, pass = settings.pass === 'stem' ? 'stem' : true } = traits;
  const isTarget = traits.form === 'handlers' || traits.form === 'emitter';
  const mayPass = settings.pass !== undefined && Math.min(hops, maxHops) >= 2;
  return {
    hear: whos,
    tell: whos,
    ...traits,
    ...(isTarget && settings.byContent && { form: 'offering' }),
    hops: Math.min(hops, maxHops),
    pass: mayPass && pass,
  };
}

export const isAgent = ({ form }: Setup): boolean => form === undefined || form === 'offering';

export const mayWaitInInbox = ({ form, late, loops }: Setup): boolean =>
  (form === 'stream' || form === 'emitter') && (late ?? loops) === true;

/** Whether an agent's promises hold up its queue. */
export const isSlowAgent = (setup: Setup): boolean =>
  isAgent(setup) && [setup.handler, setup.onPoke, setup.onWatch].includes('slow');

export const delaysOwn = ({ outgoing }: Setup): boolean =>
  outgoing !== undefined && !['filters', 'throws', 'local', 'edits', 'unaddresses'].includes(outgoing);

/** An output that stems from no single input is a new message, with the readers of its own moment. */
export const isUntraced = ({ outgoing }: Setup): boolean => outgoing === 'rebuilds' || outgoing === 'rewrites';

export const isSigned = ({ unsigned, pass, byContent }: History['settings']): boolean =>
  !unsigned && !pass && !byContent;
