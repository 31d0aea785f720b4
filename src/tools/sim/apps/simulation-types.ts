/** The public types of `simulateApp`. */
import type { HearsayNode } from '../../../full/hearsay-node.ts';
import type { FriendGraph, GraphName } from '../gossip/friend-graph-models.ts';
import type { MessageSource, MessageDelivery } from './delivery-log.ts';

/** The options of `simulateApp`. @beta */
export interface SimulateAppOptions<App extends MessageSource> {
  /**
   * Starts your app on one person's node, and returns the result of `node.run`, `node.group` or `node.accept`. People
   * are numbered from 0, and each starts when the one before is ready. Time passes while `run` waits.
   */
  readonly run: (node: HearsayNode, person: number) => App | Promise<App>;
  /** The number of people, 3 to 10,000. @defaultValue `100` */
  readonly people?: number;
  /**
   * The friends of a person on average: an even number, from 2 and below `people`.
   * @defaultValue 8, or as many as there are people for
   */
  readonly friends?: number;
  /**
   * A [`GraphName`](../../../../docs/extensions/command/simulating.md#graphname) other than `'overlay'`, or your own
   * `FriendGraph`, which replaces `people` and `friends`.
   * @defaultValue `'small-world'`
   */
  readonly graph?: Exclude<GraphName, 'overlay'> | FriendGraph;
  /** The random seed, 0 to 2^32 - 1. The same seed gives the same run. @defaultValue `1` */
  readonly seed?: number;
}

/**
 * A running simulation of your app, with one real node for each person. Virtual time passes only when you let it.
 * @beta
 */
export interface Simulation<App extends MessageSource> extends AsyncDisposable {
  /** Each person's app, by the person's index: the value returned by the `run` callback in the simulation's options. */
  readonly apps: readonly App[];
  /**
   * Lets virtual time pass: timers fire, and messages arrive. A failing method of a wrapped object does not make it
   * reject.
   * @throws the error of a handler that failed on an event that another person caused
   */
  pass(ms: number): Promise<void>;
  /**
   * Lets virtual time pass until a promise settles. Use this for any call that waits for other people, such as
   * `node.accept`.
   * @throws HearsayError `HEARSAY_TIMEOUT` after ten minutes of the simulation
   */
  until<T>(promise: Promise<T>): Promise<T>;
  /**
   * Takes people offline without notifying their peers. Their apps keep running, and their messages wait for their
   * return.
   * @param who a share of all people, picked at random, or a list of indexes
   * @returns the indexes of all people who are offline now
   */
  away(who: number | readonly number[]): readonly number[];
  /** Brings everyone back online. */
  back(): void;
  /**
   * Lists the deliveries of a message, by increasing delay. Its author is not among the receivers. If several messages
   * match, it lists the deliveries of all.
   * @param message the message's data, or a predicate on the data
   */
  heard(message: unknown): readonly MessageDelivery[];
  /** The traffic that all nodes have sent so far, without the overhead of encryption. */
  readonly traffic: { readonly messages: number; readonly bytes: number };
  /** Stops all nodes. `await using` does, too. */
  close(): Promise<void>;
}
