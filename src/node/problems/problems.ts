/** Collects the events that point to a programmer's mistake, for the console and for `explain`. Each counts once. */
import type { AgentEvent } from '../../base/agent.ts';
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { failureText } from './failure-text.ts';
import type * as sentences from './explain-app.ts';
import type { Kind, Problem } from './problem.ts';

export const loadSentences: () => Promise<typeof sentences> = /* @__PURE__ */ lazily(() => import('./explain-app.ts'));

/** The most problems of one kind (our choice). */
export const MAX_PROBLEMS = 16;

const NAMES: readonly (readonly [Kind, readonly AgentEvent['name'][]])[] = [
  ['own', ['failed', 'events-not-shared', 'nested-call', 'echo-loop', 'rejected-call-shared', 'effect-ignored']],
  ['own', ['unstable-schema', 'audience-changed', 'no-outboxes']],
  ['peer', ['unknown-mark', 'invalid-data']],
  ['hint', ['config-differs', 'pass-hides-nothing', 'no-proxy', 'not-accepted', 'unheard', 'argument-dropped']],
  ['hint', ['may-bypass', 'operator-ended']],
];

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
