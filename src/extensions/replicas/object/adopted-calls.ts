/** Among friends, a start logs the calls of `adopt` in one commit, and publishes them in the commit that ends it. */
import { fact, forget, save, type Bowl, type Effect } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import { hostOf } from '../../../base/wrapper-host.ts';
import { SOURCE_PATH } from '../../../marks/reserved-paths.ts';
import { encodeRumor } from '../../../marks/rumor-format.ts';
import { readConfig } from '../../../wrapper/gossip-config-accessors.ts';
import type { Call, CallMessage } from './call-codec.ts';
import type { CallLog } from './call-log.ts';
import type { Layer } from './layer.ts';
import type { MaybePromise } from './maybe-promise.ts';

/** The ids of the calls that are logged, and not yet published. */
const ADOPTED = '/object/adopted';
/** Half of what the exchange takes in one event. Subscribers get the other calls from the log, as they do old ones. */
const MAX_PUBLISHED = { calls: 8_192, bytes: 8_388_608 };

export function logAdopted(
  calls: readonly Call[],
  append: (call: Call) => readonly Effect[],
  bowl: Bowl,
  layer: Layer | undefined,
): MaybePromise {
  if (calls.length === 0) return undefined;
  const shared = calls.filter(({ isLocal }) => isLocal !== true);
  if (readConfig(bowl).pass !== false) expectRoomToHold(shared, bowl);
  const ids = shared.map(({ id }) => id);
  return hostOf(bowl).commit([...calls.flatMap(append), save(ADOPTED, ids), ...(layer?.adopted?.() ?? [])]);
}

/** A call that cannot be held for a proxy would go straight to friends, and so reveal its author. */
function expectRoomToHold(calls: readonly Call[], { limits }: Bowl): void {
  const maxCalls = Math.min(limits.maxHeld, MAX_PUBLISHED.calls);
  const maxBytes = Math.min(limits.maxHeldBytes, MAX_PUBLISHED.bytes);
  const bytes = calls.reduce((sum, { method, payload }) => sum + encodeRumor(method, payload).bytes.length, 0);
  if (calls.length <= maxCalls && bytes <= maxBytes) return;
  throw new HearsayError('HEARSAY_OVERLOADED', {
    field: 'adopt',
    message: `The earlier data make ${calls.length} calls of ${bytes} bytes, but \`pass\` can hide the author of only ${maxCalls} calls or ${maxBytes} bytes at once. Adopt less, and add the rest later, a little at a time.`,
  });
}

export function publishAdopted(log: CallLog, bowl: Bowl): readonly Effect[] {
  if (!bowl.saved.has(ADOPTED)) return [];
  const [ids, effects] = [new Set(bowl.saved.get(ADOPTED) as readonly string[]), [forget(ADOPTED)]];
  const { hops } = readConfig(bowl);
  const unpublished = new Map<string, number>();
  let bytes = 0;
  for (const { id, method, count, payload } of log.since()!) {
    if (!ids.has(id)) continue;
    bytes += payload.length;
    if (effects.length > MAX_PUBLISHED.calls || bytes > MAX_PUBLISHED.bytes) unpublished.set(id, hops);
    else effects.push(fact([SOURCE_PATH], method, { count, payload } satisfies CallMessage));
  }
  return [...effects, ...log.raise(unpublished, bowl)];
}
