/** What every app's handle promises, whatever its form and wherever it runs. This file also runs in a page. */
import { Subject, type Observable } from 'rxjs';
import { createStore } from 'zustand/vanilla';
import { defineMarks, withGossip, type Agent, type TabApp } from '../../src/index.ts';
import { zustandState } from '../../src/integrations/stores/index.ts';

type Handle = Pick<TabApp, 'status' | 'status$' | 'changed$' | 'events$' | 'close'> &
  Partial<Record<'publish' | 'call' | 'saved', unknown>>;

interface Wrapped {
  readonly agent: Agent;
  /** Makes a change, and resolves once it is on disk. */
  change(app: Handle): Promise<unknown>;
  /** The number of changes that the app's object shows. */
  readonly count?: () => number;
}

const publish = (app: Handle) => (app.publish as (...given: unknown[]) => Promise<unknown>)('add', 'milk');
const call = (app: Handle) => (app.call as { add(item: string): Promise<unknown> }).add('milk');
const saved = (app: Handle) => (app.saved as () => Promise<void>)();

function list() {
  const object = { items: [] as string[], add: (item: string) => void object.items.push(item) };
  const options = {
    methods: { add: String },
    reset: () => void (object.items = []),
    existing: 'discard' as const,
    hops: 1,
  };
  return { object, options, count: () => object.items.length };
}

/** Each form, with the event that its first start emits here, if any. */
export const FORMS: Record<string, { readonly startEvent?: string; wrap(): Wrapped }> = {
  marks: {
    wrap: () => ({
      agent: withGossip({}, { marks: defineMarks({ add: String }) }),
      change: publish,
    }),
  },
  events: { wrap: () => ({ agent: withGossip(new Subject<never>(), { events: { add: String } }), change: publish }) },
  methods: {
    wrap: ({ object, options, count } = list()) => ({ agent: withGossip(object, options), change: call, count }),
  },
  'methods without replay': {
    wrap: ({ object } = list()) => ({
      agent: withGossip(object, { methods: { add: String }, replay: false, hops: 1 }),
      change: call,
    }),
  },
  inPlace: {
    wrap: ({ object, options, count } = list()) => ({
      agent: withGossip(object, { ...options, inPlace: true }),
      change: (app) => (object.add('milk'), saved(app)),
      count,
    }),
  },
  state: {
    startEvent: 'unknown-path',
    wrap: (store = createStore(() => ({ count: 0 }))) => ({
      agent: withGossip(store, { state: zustandState(['count']), counters: ['misspelt'], hops: 1 }),
      change: (app) => (store.setState(({ count }) => ({ count: count + 1 })), saved(app)),
      count: () => store.getState().count,
    }),
  },
};

const STREAMS = ['changed$', 'events$', 'status$'] as const;

export const CONTRACT = {
  lateSubscriberGetsStartEvents: true,
  statusIsStable: true,
  statusEmitsAtOnce: true,
  changeEmitsChanged: true,
  closeCompletesStreams: STREAMS,
  secondCloseResolves: true,
  changeAfterClose: 'HEARSAY_CLOSED',
  nextRunHasTheChange: true,
};

/** @returns what {@link CONTRACT} describes */
export async function observe(form: string, run: (agent: Agent) => Promise<unknown>): Promise<object> {
  const [{ startEvent }, first, next] = [FORMS[form]!, FORMS[form]!.wrap(), FORMS[form]!.wrap()];
  const app = (await run(first.agent)) as Handle;
  const [heard, completed] = [{} as Record<(typeof STREAMS)[number], unknown[]>, [] as string[]];
  for (const name of STREAMS) {
    const values: unknown[] = (heard[name] = []);
    (app[name] as Observable<unknown>).subscribe({
      next: (value) => values.push(value),
      complete: () => completed.push(name),
    });
  }
  const [{ status }, [emitted]] = [app, heard.status$];
  const early = {
    lateSubscriberGetsStartEvents:
      heard.events$.some((event) => (event as { name: string }).name === startEvent) || !startEvent,
    statusIsStable: app.status === status,
    statusEmitsAtOnce: emitted === status,
  };
  const changes = heard.changed$.length;
  await first.change(app);
  await app.close();
  const late = {
    changeEmitsChanged: heard.changed$.length > changes,
    closeCompletesStreams: completed.toSorted(),
    secondCloseResolves: await app.close().then(() => true, String),
    changeAfterClose: await first.change(app).then(String, ({ code }: { code: string }) => code),
  };
  const again = (await run(next.agent)) as Handle;
  const nextRunHasTheChange = (next.count?.() ?? 1) === 1;
  await again.close();
  return { ...early, ...late, nextRunHasTheChange };
}
