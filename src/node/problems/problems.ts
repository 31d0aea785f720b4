/** Collects the events that point to a programmer's mistake, for the console and for `explain`. Each counts once. */
import type { AgentEvent } from '../../base/agent.ts';
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { failureText } from './failure-text.ts';
import type * as sentences from './explain-app.ts';
import type { NodeSetup } from '../groups-part.ts';
import { PROBLEMS, type ProblemsOption } from './problems-option.ts';

export const loadSentences: () => Promise<typeof sentences> = /* @__PURE__ */ lazily(() => import('./explain-app.ts'));

/**
 * Each kind has its own room, so that a peer cannot crowd out the errors of this node's code.
 * - `own`: no peer had a part in it.
 * - `handler`: this node's code failed at a peer's message.
 * - `peer`: the app cannot read a peer's message.
 * - `hint`: correct programs cause it too, so only `explain` shows it.
 */
type Kind = 'own' | 'handler' | 'peer' | 'hint';

/** The most problems of one kind (our choice). */
export const MAX_PROBLEMS = 16;

const NAMES: readonly (readonly [Kind, readonly AgentEvent['name'][]])[] = [
  ['own', ['failed', 'events-not-shared', 'nested-call', 'echo-loop', 'rejected-call-shared', 'effect-ignored']],
  ['own', ['unstable-schema', 'audience-changed', 'no-outboxes']],
  ['peer', ['unknown-mark', 'invalid-data']],
  ['hint', ['config-differs', 'pass-hides-nothing', 'no-proxy', 'not-accepted', 'unheard', 'argument-dropped']],
  ['hint', ['may-bypass', 'operator-ended']],
];

/** An event without its data. The `reason` of `failed` is its whole text. */
export interface Problem {
  /** `undefined` if it concerns the whole node. */
  readonly app: string | undefined;
  readonly kind: Kind;
  readonly name: string;
  readonly method: string;
  readonly reason: string;
  /** Empty if the node does not know the sender. */
  readonly peer: string;
}

export class Problems {
  /** Set while lines wait for their sentences to load. */
  printing: Promise<void> | undefined;
  readonly #our: PeerId;
  readonly #prints: boolean;
  readonly #known = new Map<string, Problem>();
  readonly #counts: Record<Kind, number> = { own: 0, handler: 0, peer: 0, hint: 0 };

  constructor(our: PeerId, prints: boolean) {
    this.#our = our;
    this.#prints = prints;
  }

  of(app: string): readonly Problem[] {
    return [...this.#known.values()].filter((problem) => (problem.app ?? app) === app);
  }

  note(app: string | undefined, event: AgentEvent): void {
    const kind = this.#kindOf(event);
    if (kind === undefined || this.#counts[kind] === MAX_PROBLEMS) return;
    const { name, method = '', reason = '', peer = '', error } = event;
    const { place, text } =
      name === 'failed' && error ? failureText(error, kind === 'handler') : { place: reason, text: reason };
    // A schema's reason varies with the data.
    const key = [app, name, method, kind !== 'peer' && place].join();
    if (this.#known.has(key)) return;
    const problem = { app, kind, name, method, reason: text, peer: peer === this.#our ? '' : peer };
    this.#known.set(key, problem);
    this.#counts[kind] += 1;
    if (this.#prints && kind !== 'hint') this.#print(problem);
  }

  #kindOf({ name, peer = this.#our, error }: AgentEvent): Kind | undefined {
    // A close may overtake any handler.
    if ((error as HearsayError | undefined)?.code === 'HEARSAY_CLOSED') return undefined;
    if (name === 'failed' && peer !== this.#our) return 'handler';
    return NAMES.find(([, names]) => names.includes(name))?.[0];
  }

  #print(problem: Problem): void {
    const { app, kind, name, reason } = problem;
    const end = this.#counts[kind] === MAX_PROBLEMS ? '\nFurther problems of this kind are only on `events$`.' : '';
    // eslint-disable-next-line no-console -- Without a logger, nothing else would show it.
    const print = (text: string): void => console.warn(`hearsay${app ? `, app ${app}` : ''}: ${text}${end}`);
    if (name === 'failed') return print(reason);
    this.printing = loadSentences()
      .then(({ sentenceOf }) => sentenceOf(problem))
      .catch(() => `See \`${name}\` on \`events$\`.`)
      .then((text) => {
        this.printing = undefined;
        print(text);
      });
  }
}

/** A node prints its problems unless it has a logger, is quiet, or is simulated. */
export function problemsOf({ given, identity, events, surroundings }: NodeSetup): Problems {
  const option = (Reflect.get(given, PROBLEMS) ?? {}) as ProblemsOption;
  const problems = (option.shared ??= new Problems(identity.id, !(given.logger ?? option.isQuiet ?? surroundings)));
  events.stream.subscribe((event) => {
    if (event.type === 'keeper-refused') problems.note(undefined, { name: event.reason });
  });
  return problems;
}
