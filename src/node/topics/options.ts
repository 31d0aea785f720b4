/** Checks the options of `node.join`. */
import { expectOptions } from '../../base/argument-checks.ts';
import { expect } from '../../base/errors.ts';
import { MAX_HOPS, type NodeLimits } from '../../base/limits.ts';
import { isName, MAX_NAME_BYTES } from '../../marks/name-validation.ts';
import { readAddressToDial } from '../../transport/address/address-to-dial.ts';
import { formatAddress } from '../../transport/address/address.ts';
import type { JoinOptions } from './topic-types.ts';

/** The options with their defaults, and all addresses as URLs. */
export type CheckedJoin = Required<JoinOptions>;

/** The bytes that a payload adds to a message, rounded up from 21: CBOR heads and a nonce. */
const OVERHEAD_BYTES = 32;
const KNOWN: readonly string[] = ['name', 'bootstrap', 'hops', 'maxMessageBytes', 'repeat'];

/** @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS` */
export async function checkJoin(
  given: JoinOptions,
  { maxPayloadBytes }: NodeLimits,
  schemes: readonly string[],
): Promise<CheckedJoin> {
  expect(typeof given === 'object' && given !== null, 'options', 'to be an object with a `name`', given);
  const most = Math.max(0, maxPayloadBytes - OVERHEAD_BYTES);
  const { name, bootstrap = [], hops = MAX_HOPS, maxMessageBytes = most, repeat = false } = given;
  expectOptions(given, KNOWN);
  expect(typeof name === 'string' && isName(name), 'name', `to be a string of 1 to ${MAX_NAME_BYTES} bytes`, name);
  expect(Array.isArray(bootstrap), 'bootstrap', 'to be a list of addresses', bootstrap);
  const urls = await Promise.all(bootstrap.map((address: string) => urlOf(address, schemes)));
  expect(isWhole(hops, 1, MAX_HOPS), 'hops', `to be an integer from 1 to ${MAX_HOPS}`, hops);
  expect(
    isWhole(maxMessageBytes, 1, most),
    'maxMessageBytes',
    `to be an integer from 1 to ${most}, which is all that fits into limits.maxPayloadBytes (${maxPayloadBytes})`,
    maxMessageBytes,
  );
  expect(typeof repeat === 'boolean', 'repeat', 'to be a boolean', repeat);
  return { name, bootstrap: urls, hops, maxMessageBytes, repeat };
}

async function urlOf(address: string, schemes: readonly string[]): Promise<string> {
  const { url, peer } = await readAddressToDial(address, 'bootstrap', schemes);
  return formatAddress(url, peer);
}

function isWhole(value: unknown, least: number, most: number): boolean {
  return Number.isInteger(value) && (value as number) >= least && (value as number) <= most;
}
