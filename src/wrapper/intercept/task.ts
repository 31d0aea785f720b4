/** The events that an interception queues for itself. A restart of the agent does not drop them. */
import type { Effect } from '../../base/agent.ts';
import type { Stream } from '../../base/effect-guards.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Fact } from '../inner-agent.ts';
import type { Message } from './operator-types.ts';
import type { Outcome, Pipeline } from './pipeline.ts';
import type { Withdrawals } from './withdrawals.ts';

/** A message as the agent gets it. */
export interface Arrival {
  readonly fact: Fact;
  readonly hops: number;
  readonly src: PeerId;
  readonly admin: boolean;
  /** See `Output.twin`. A block of its sender drops this message. */
  readonly twin?: Message | undefined;
}

/** A target's filter for echoes. */
export type Keeps = (output: Message) => boolean;

/** `withdrawals` are those of the run whose operator had the message. */
export type TaskData =
  /** `outcome` is set if `outgoing` has emitted the effect. */
  | {
      readonly type: 'Perform';
      readonly effect: Effect;
      readonly outcome?: Outcome | undefined;
      readonly withdrawals?: Withdrawals | undefined;
    }
  | { readonly type: 'Admit'; readonly input: Message; readonly keeps?: Keeps }
  | { readonly type: 'NoteInput'; readonly input: Message; readonly withdrawals: Withdrawals }
  | { readonly type: 'Deliver'; readonly arrival: Arrival }
  | { readonly type: 'Follow'; readonly stream: Stream }
  | { readonly type: 'CloseAnswers'; readonly pipeline: Pipeline | undefined; readonly peer: PeerId }
  | { readonly type: 'CloseOutgoing' };

/** No peer can send an instance of a class. */
export class Task {
  readonly data: TaskData;

  constructor(data: TaskData) {
    this.data = data;
  }
}
