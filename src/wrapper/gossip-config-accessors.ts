/** Lets an agent under `withGossip` read and change its config. */
import { fact, type Bowl, type Effect } from '../base/agent.ts';
import { expectObject } from '../base/argument-checks.ts';
import { HearsayError } from '../base/errors.ts';
import { CONFIG_PATH, GOSSIP_CONFIG_MARK } from '../marks/reserved-paths.ts';
import type { GossipConfig } from './config.ts';

/**
 * Changes the config, when a handler returns it: `return configure({ hops: 3 })`. The change is saved and applies at
 * once; fields you leave out stay as they are. If a value is out of range, the event fails with `HEARSAY_BAD_CONFIG`.
 * In `onInit` it only sets defaults: it does not override the fields that the user has chosen on another device.
 * @category Agents
 */
export function configure(change: Partial<GossipConfig>): Effect {
  return fact([CONFIG_PATH], GOSSIP_CONFIG_MARK, change);
}

/**
 * Reads the config in effect. Works in every handler of the agent, and in those of wrappers around it.
 * @throws HearsayError `HEARSAY_NOT_SUPPORTED` if the agent does not run under `withGossip`
 * @category Agents
 */
export function readConfig(bowl: Bowl): GossipConfig {
  expectObject('bowl', bowl);
  const read = readers.get(bowl.run);
  if (read !== undefined) return read();
  throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
    field: 'bowl',
    message: `The agent \`${bowl.agent}\` has no gossip config. Wrap it with \`withGossip\`.`,
  });
}

/** By `bowl.run`. A field of the bowl would not reach the wrappers around `withGossip`, which get theirs first. */
const readers = new WeakMap<object, () => GossipConfig>();

/** Lets {@link readConfig} answer for the agent whose `bowl.run` is `run`. */
export function provideConfig(run: object, read: () => GossipConfig): void {
  readers.set(run, read);
}
