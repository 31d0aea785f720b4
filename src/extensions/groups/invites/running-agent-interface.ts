/**
 * The interface through which groups call their own agents once the node has started them, such as the agent that
 * saves the list of this node's groups.
 */
import type { Observable } from 'rxjs';
import type { AgentEvent, MarkedData } from '../../../base/agent.ts';

/** A running agent. The handle that the node returns when it starts an agent (`App`) satisfies this type. */
export interface RunningAgent {
  poke(mark: string, data: unknown): Promise<void>;
  peek(path: string): unknown;
  watch(path: string): Observable<MarkedData>;
  readonly events$: Observable<AgentEvent>;
  close(): Promise<void>;
}
