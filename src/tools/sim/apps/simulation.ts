/** The types of `simulateApp`. */
import type { HearsayNode } from '../../../node/hearsay-node.ts';
import type { FriendGraph, GraphName } from '../gossip/graphs.ts';
import type { MessageSource, MessageDelivery } from './delivery-log.ts';

export interface SimulateAppOptions<App extends MessageSource> {
  /**
   * Starts your app on one person's node, and returns what `node.run`, `node.group` or `node.accept` gave you.
   * Each person starts when the one before is ready. Time passes while you wait.
   * @param person from 0
   */
  readonly run: (node: HearsayNode, person: number) => App | Promise<App>;
  /** 3 to 10,000. @defaultValue 100 */
  readonly people?: number;
  /** How many friends each person has, an even number. @defaultValue 8, or as many as there are people for */
  readonly friends?: number;
  /**
   * Who is friends with whom: a kind of random graph, or your own. With your own, `people` and `friends` do not count.
   * @defaultValue small-world
   */
  readonly graph?: Exclude<GraphName, 'overlay'> | FriendGraph;
  /** 0 to 2^32 - 1. The same seed gives the same run. @defaultValue 1 */
  readonly seed?: number;
}

/** People who run your app, each on a real node. Time stands still unless you let it pass. */
export interface Simulation<App extends MessageSource> extends AsyncDisposable {
  /** What your `run` returned for each person. */
  readonly apps: readonly App[];
  /**
   * Lets time pass: timers fire, and messages arrive.
   * @throws the error of a handler that failed on something from another person
   */
  pass(ms: number): Promise<void>;
  /**
   * Lets time pass until a promise settles. You need it for whatever waits for other people, such as `node.accept`.
   * @throws HearsayError `HEARSAY_TIMEOUT` after ten minutes of the simulation
   */
  until<T>(promise: Promise<T>): Promise<T>;
  /**
   * Takes people offline without a goodbye. Their apps run on, and what they write waits for their return.
   * @param who a share of all people, picked at random, or a list
   * @returns who is away now
   */
  away(who: number | readonly number[]): readonly number[];
  /** Brings everyone back. */
  back(): void;
  /**
   * Who got a message from others, in the order of time. Its author is not among them.
   * @param message the data of the message, or a function that says whether these are the data
   */
  heard(message: unknown): readonly MessageDelivery[];
  /** What all nodes have sent so far, as it is before encryption. */
  readonly traffic: { readonly messages: number; readonly bytes: number };
  /** Stops all nodes. `await using` does, too. */
  close(): Promise<void>;
}
