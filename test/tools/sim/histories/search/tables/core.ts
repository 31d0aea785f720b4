/** What `--core` draws: one device for each person, links, and lines. Each person's app differs from the others. */
import type { Choice, Drawn, History, Outline, Person, Step } from '../history.ts';
import type { Bounds } from './bounds.ts';
import { MANNERS } from './manners.ts';
import type { Kind, StepName } from './steps.ts';

const ON = [true] as const;
export const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan'] as const;
export const LABELS = ['family', 'work'] as const;
const WHOS = ['mutuals', 'targets', 'pals', 'anybody', ...LABELS] as const;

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
  /** The app writes to each friend whom its status shows as online for the first time. */
  greets: { percent: 30, values: ON, requires: 'addressed' },
  /** It adds a default, drops a field, or drops the field that names a line's reader. */
  schema: { percent: 45, values: ['defaults', 'defaults', 'drops', 'forgets'] },
  version: { percent: 25, values: ['without', 'strict'] },
  handler: { percent: 45, values: ['slow', 'slow', 'slow', 'throws'] },
  /** It throws at the first subscription of each peer in a run. */
  onWatch: { percent: 25, values: ['slow', 'throws'] },
  incoming: { percent: 30, values: ['delays', 'filters', 'throws', 'retries'] },
  /** `local` sets `hops: 0`, and `rebuilds` emits a new object after a delay. */
  outgoing: { percent: 30, values: ['delays', 'filters', 'throws', 'local', 'rebuilds'] },
  accept: { percent: 20, values: ['all', 'all', 'refuses', 'throws'] },
  /** A write takes this long, so that events overlap with it. */
  writeMs: { percent: 35, values: [5, 30] },
  hops: { percent: 25, values: [0, 1, 1, 3] },
  hear: { percent: 30, values: WHOS },
  tell: { percent: 45, values: WHOS },
  pass: { percent: 70, values: [false, false, true, 'stem'], requires: 'pass' },
  durable: { percent: 22, values: [false] },
  keep: { percent: 3, values: [false] },
  maxHops: { percent: 10, values: [1, 2] },
  pinConfig: { percent: 10, values: ON },
  passWithOneHop: { percent: 25, values: ON, requires: 'pass' },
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
} as const satisfies { readonly [Name in StepName]?: Kind['args'] };

interface Interruption {
  /** The reader gets one of these, by which lines wait for its app. */
  readonly traits: readonly Traits[];
  steps(say: Step, reaction: Step, afterMs: number): readonly Step[];
}

/** Lines wait for an app only for seconds, so these scenes let its user act just then. */
export const INTERRUPTIONS: readonly Interruption[] = [
  {
    traits: [{ handler: 'slow' }, { handler: 'slow', form: 'handlers' }],
    steps: (say, reaction, afterMs) => [
      { do: 'visit', by: reaction.by, hasty: true, stays: true },
      { ...say, briefMs: afterMs },
      { ...reaction, hasty: true },
    ],
  },
  {
    traits: [{ handler: 'slow' }, { form: 'stream', late: true }, { form: 'emitter', late: true }],
    steps: (say, reaction, afterMs) => [
      { do: 'visit', by: reaction.by, hasty: true, briefMs: 1 },
      say,
      { ...reaction, soonMs: afterMs },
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

export const REACTIONS: readonly Omit<Step, 'by'>[] = [
  { do: 'block', stays: true },
  { do: 'block', stays: true },
  { do: 'visit', briefMs: 1 },
  { do: 'visit', briefMs: 1, killed: true },
  { do: 'visit', fullDisk: true, stays: true },
  { do: 'update' },
  { do: 'part', burst: 3, stays: true },
  { do: 'invite', burst: 3, stays: true },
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
  /** One write fails: the first since the action, or a later one. A rejected call is repeated. */
  failWrite: { percent: 30, values: [1, 1, 2, 3, 5] },
  /** So does a write of each other device. */
  othersFailWrite: { percent: 30, values: [1, 2, 2, 3] },
} as const satisfies Record<string, Choice>;

export const CORE_MANNERS = {
  ...{ extra, count, hasty, offline, cutAfterBytes, fullDisk, crashBeforeWrite, crashAfterWrite, briefMs, killed },
  ...NEW_MANNERS,
  bytes: { percent: 30, values: [100, 2_000] },
} as const satisfies Record<string, Choice>;

export type CoreManners = Drawn<typeof NEW_MANNERS>;

export type Traits = Drawn<typeof TRAITS>;

export type CoreSettings = Drawn<
  Pick<typeof CORE_SETTINGS, 'open' | 'oneWay' | 'asleep' | 'byContent' | 'eventsPerTurn'>
> & {
  readonly [Name in keyof Traits as `${Name}Of${Person}`]?: Traits[Name];
} & {
  readonly core?: true;
  /** The sweep's fault, at the person `faultAt`. `faultWrite` counts that node's writes since the first step. */
  readonly fault?: 'fails' | 'killedBefore' | 'killedAfter';
  readonly faultAt?: Person;
  readonly faultWrite?: number;
};

export type Setup = Traits & Required<Pick<Traits, 'hops' | 'hear' | 'tell' | 'pass'>>;

/** A person's traits, with the settings as their defaults, and without the combinations that `withGossip` refuses. */
export function setupOf(settings: History['settings'], person: Person): Setup {
  const given = Object.keys(TRAITS).map((name) => [name, Reflect.get(settings, `${name}Of${person}`)]);
  const traits: Traits = Object.fromEntries(given.filter(([, value]) => value !== undefined));
  const [dropper, , dropped] = settings.oneWay?.split(' ') ?? [];
  const whos = settings.open ? 'anybody' : person === dropper ? 'pals' : person === dropped ? 'targets' : 'mutuals';
  const { hops = settings.hops ?? 2, maxHops = hops, pass = settings.pass === 'stem' ? 'stem' : true } = traits;
  const isTarget = traits.form === 'handlers' || traits.form === 'emitter';
  const mayPass = settings.pass !== undefined && Math.min(hops, maxHops) >= (traits.passWithOneHop ? 1 : 2);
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

/** Whether an agent's promises hold up its queue. */
export const isSlowAgent = (setup: Setup): boolean => isAgent(setup) && [setup.handler, setup.onWatch].includes('slow');

export const delaysOwn = ({ outgoing }: Setup): boolean => outgoing === 'delays' || outgoing === 'rebuilds';

export const isSigned = ({ unsigned, pass, byContent }: History['settings']): boolean =>
  !unsigned && !pass && !byContent;
