/** The effects that report a rumor to the host, or only count it. */
import type { CountReport, Effect, Rumor } from '../../base/agent.ts';

interface CountEffect {
  readonly type: 'report';
  readonly report: CountReport;
}

/** Preallocated reports that only count a rumor, used while nobody reads the app's rumor streams. */
export const COUNTED: Readonly<Record<CountReport['what'], CountEffect>> = {
  published: counted('published'),
  received: counted('received'),
  relayed: counted('relayed'),
  blocked: counted('blocked'),
};

function counted(what: CountReport['what']): CountEffect {
  return { type: 'report', report: { type: 'counted', what, count: 1 } };
}

export function receivedEffect(rumor: Rumor): Effect {
  return { type: 'report', report: { type: 'received', rumor } };
}
