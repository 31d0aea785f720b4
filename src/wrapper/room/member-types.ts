/** The data of `app.members$` and `app.present`. Types only. */
import type { PeerId } from '../../base/ids.ts';

/** Somebody who is here, with the value of their latest `present`. @category Basics */
export interface Member<Value = unknown> {
  /** The id of their node, as in `by`. An `audience` and `app.ask` take it. */
  readonly id: PeerId;
  /** The output of the schema `presence`. */
  readonly value: Value;
  /** Set for this node. */
  readonly isMe?: true;
}

/** All who are here, and the change since this subscriber's last emission. @category Basics */
export interface Members<Value = unknown> {
  /** This node comes first. A member stays the same object until its value changes. */
  readonly all: readonly Member<Value>[];
  /** In the first emission, that is everybody. */
  readonly joined: readonly Member<Value>[];
  /** Each with the last value that was listed. */
  readonly left: readonly Member<Value>[];
}

/** The data of the poke behind `app.present`. */
export interface Presented {
  readonly value: unknown;
  /** It follows a restart of the agent, and gives way to a newer value. */
  readonly isRepeat?: true;
}
