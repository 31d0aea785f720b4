/** The part of a running agent that groups use. */
import type { Observable } from 'rxjs';
import type { AgentEvent, MarkedData } from '../../base/agent.ts';

/** The running agent. An `App` fits. */
export interface RunningAgent {
  poke(mark: string, data: unknown): Promise<void>;
  peek(path: string): unknown;
  watch(path: string): Observable<MarkedData>;
  readonly events$: Observable<AgentEvent>;
  close(): Promise<void>;
}
