/** Checks the options of the `createNode` of `hearsay`: those of the core, and then those of the extensions. */
import { hasDurableStorage } from '#platform';
import { expectOptions } from '../base/argument-checks.ts';
import { expect } from '../base/errors.ts';
import { nodeLimits, type NodeLimits } from '../base/limits.ts';
import { addresses, checkOptions, isText, type CheckedOptions } from '../node/options/check-options.ts';
import { parseAddress } from '../transport/address/address.ts';
import { readAddressToDial } from '../transport/address/address-to-dial.ts';
import { seedOf } from '../transport/identity.ts';
import type { OpenKeeperOptions } from '../extensions/keepers/server/open/options.ts';
import type { NodeOptions } from './node-options.ts';

export interface FullOptions extends CheckedOptions, Pick<NodeOptions, 'link' | 'showCode'> {
  readonly keep: boolean;
  readonly storeForAnybody: Required<OpenKeeperOptions> | undefined;
}

/** As many keepers as a group uses. */
const MAX_KEEPERS = 4;
export const MIN_STORE_BYTES = 1_000_000;
/** Enough for the largest upload. */
export const MIN_QUOTA_BYTES = 65_536;
/** Members count on 30 days at any keeper. The default covers a group that meets once a year (our choice). */
const STORE_DAYS = { min: 30, max: 36_500, default: 400 } as const;
const DEFAULT_QUOTA_BYTES = 256 * 2 ** 20;

/**
 * @param fixed internal limits, which tests and `hearsay relay` override
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS`, `HEARSAY_BAD_PEER_ID`
 */
export async function checkNodeOptions(given: NodeOptions, fixed: Partial<NodeLimits> = {}): Promise<FullOptions> {
  const core = await checkOptions(given, fixed);
  const { link, showCode, storeForFriends: keep = hasDurableStorage } = given;
  expect(link === undefined || isText(link), 'link', 'to be a link from `node.me.link()`', link);
  expect(showCode === undefined || typeof showCode === 'function', 'showCode', 'to be a function', showCode);
  expect(typeof keep === 'boolean', 'storeForFriends', 'to be true or false', keep);
  const keepers = await keepersIn(given, core.schemes);
  const [storeForAnybody, outbox] = [storeForAnybodyIn(given), outboxIn(given, keepers)];
  // A copy of a rumor can wait in an outbox for as long as its writer is away, and then again at each hop.
  const seenRetentionMs = fixed.seenRetentionMs ?? Number.MAX_SAFE_INTEGER;
  return {
    ...core,
    ...(link !== undefined && { link }),
    ...(showCode !== undefined && { showCode }),
    ...(outbox && { limits: nodeLimits({ ...core.limits, seenRetentionMs }) }),
    keep,
    storeForAnybody,
    isKeeperForAnybody: storeForAnybody !== undefined,
    keepers,
    outbox,
    bootstrap: [...new Set([...core.bootstrap, ...keepers])],
  };
}

function outboxIn({ outbox = false, identity }: NodeOptions, keepers: readonly string[]): boolean {
  expect(typeof outbox === 'boolean', 'outbox', 'to be true or false', outbox);
  expect(!outbox || keepers.length > 0, 'keepers', 'to name a relay with a store, since `outbox` is on', keepers);
  const hasSeed = identity === undefined || seedOf(identity) !== undefined;
  const rule = 'to come from `createIdentity`, `identityFromSeed` or `openIdentity`, since `outbox` is on';
  expect(!outbox || hasSeed, 'identity', rule, typeof identity);
  return outbox;
}

async function keepersIn(given: NodeOptions, schemes: readonly string[]): Promise<readonly string[]> {
  const keepers = await addresses('keepers', given.keepers ?? [], (address, field) =>
    readAddressToDial(address, field, schemes),
  );
  expect(keepers.length <= MAX_KEEPERS, 'keepers', `to have at most ${MAX_KEEPERS} addresses`, keepers.length);
  const lookup = keepers.find((address) => parseAddress(address).scheme === 'dnsaddr');
  expect(lookup === undefined, 'keepers', 'to have addresses of single nodes, such as wss://relay.example', lookup);
  return keepers;
}

function storeForAnybodyIn({ storeForAnybody: given }: NodeOptions): Required<OpenKeeperOptions> | undefined {
  if (given === undefined) return undefined;
  expectOptions(given, ['maxBytes', 'quotaBytes', 'days'], 'storeForAnybody');
  const { maxBytes, quotaBytes: wanted, days = STORE_DAYS.default } = given;
  const isSize = Number.isSafeInteger(maxBytes) && maxBytes >= MIN_STORE_BYTES;
  expect(isSize, 'storeForAnybody.maxBytes', `to be a whole number from ${MIN_STORE_BYTES}`, maxBytes);
  const quotaBytes = wanted ?? defaultQuotaBytes(maxBytes);
  const isQuota = Number.isSafeInteger(quotaBytes) && quotaBytes >= MIN_QUOTA_BYTES && quotaBytes <= maxBytes;
  expect(isQuota, 'storeForAnybody.quotaBytes', `to be a whole number from ${MIN_QUOTA_BYTES} to ${maxBytes}`, wanted);
  expectStoreDays('storeForAnybody.days', days);
  return { maxBytes, quotaBytes, days };
}

export function defaultQuotaBytes(maxBytes: number): number {
  return Math.min(Math.max(Math.floor(maxBytes / 16), MIN_QUOTA_BYTES), DEFAULT_QUOTA_BYTES);
}

export function expectStoreDays(field: string, days: number): void {
  const { min, max } = STORE_DAYS;
  expect(
    Number.isInteger(days) && days >= min && days <= max,
    field,
    `to be a whole number from ${min} to ${max}`,
    days,
  );
}
