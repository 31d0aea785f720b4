/** The interface through which groups drive an agent that the node runs for them. */
import type { Observable } from 'rxjs';
import type { AgentEvent, MarkedData } from '../../base/agent.ts';

/** A running agent. The handle that the node returns when it starts an agent (`App`) satisfies this type. */
export interface RunningAgent {
  poke(mark: string, data: unknown): Promise<void>;
  peek(path: string): unknown;
  watch(path: string): Observable<MarkedData>;
  readonly events$: Observable<AgentEvent>;
  close(): Promise<void>;
}
