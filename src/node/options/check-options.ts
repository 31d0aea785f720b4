/** Checks the core's options of `createNode`. Every error names its option. */
import { Buffer, hasDurableStorage } from '#platform';
import { expectMethods, expectOptions } from '../../base/argument-checks.ts';
import type { Carry } from '../../network/relay/relay-server.ts';
import { primitives } from '../../base/crypto/index.ts';
import { systemClock } from '../../base/clock.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { peerId, type PeerId } from '../../base/ids.ts';
import { limits, nodeLimits, type NodeLimits } from '../../base/limits.ts';
import { isPersonName } from '../../marks/name-validation.ts';
import { readsSynchronously } from '../../store/cold-values.ts';
import { formatAddress, isDialable, parseAddress, readAddress, type Address } from '../../transport/address/address.ts';
import { readAddressToDial, schemesOf } from '../../transport/address/address-to-dial.ts';
import type { Candidate } from '../../transport/rtc/ice-dtls-parameters.ts';
import { parseStunUri } from '../../transport/rtc/stun-uri.ts';
import type { GossipNodeOptions, OverlayOptions } from '../api/option-types.ts';
import { expectNodeOptions } from './expect-node-options.ts';

/** The options of `createNode` after validation, with defaults filled in for those that the caller omitted. */
export interface CheckedOptions {
  readonly name: string | undefined;
  readonly listen: readonly string[];
  /** The user did not say where to listen, so the node chooses a TCP port. */
  readonly listensByDefault: boolean;
  readonly announce: readonly string[];
  readonly hidesListeners?: boolean;
  readonly asksRouter: boolean;
  readonly carry: Carry;
  readonly direct: boolean;
  readonly stun: readonly Candidate[];
  /** This, `keepers` and `outbox` are off in the core. */
  readonly isKeeperForAnybody: boolean;
  readonly keepers: readonly string[];
  readonly outbox: boolean;
  readonly nearby: 'pals' | false;
  readonly bootstrap: readonly string[];
  readonly discover: boolean;
  readonly overlay: OverlayOptions;
  readonly admins: ReadonlySet<PeerId>;
  readonly limits: NodeLimits;
  readonly network: string;
  /** The key derived from the network's password, if there is one. */
  readonly networkKey: Uint8Array | undefined;
  /** The keys of the password's other Unicode normal forms. */
  readonly otherNetworkKeys: readonly Uint8Array[];
  /** The URL schemes of the node's transports. */
  readonly schemes: readonly string[];
}

const DURABILITIES: ReadonlySet<unknown> = new Set([undefined, 'process', 'power']);
const CARRIES: ReadonlySet<unknown> = new Set(['pals', 'anybody', false]);
const NEARBIES: ReadonlySet<unknown> = new Set(['pals', false]);
/**
 * The valid ranges of `overlay`. An active view under 2 cannot connect the overlay, and a node asks at most 16 peers at
 * a time. The bounds of the shuffle interval are our choice.
 */
const OVERLAY_RANGES: ReadonlyMap<keyof OverlayOptions, readonly [min: number, max: number]> = new Map([
  ['activeViewSize', [2, 16]],
  ['shuffleIntervalMs', [1_000, 3_600_000]],
]);
/** The most addresses in `announce`: as many as an address record holds. */
const MAX_ANNOUNCED = 8;
const MAX_STUN_SERVERS = 4;
const MAX_NETWORK_BYTES = 64;
/** The value in `announce` that asks the home router for a port mapping. */
const ROUTER = 'router';

/**
 * Validates the options, and fills in defaults.
 * @param fixed internal limits, which tests and `hearsay relay` override
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS`, `HEARSAY_BAD_PEER_ID`
 */
export async function checkOptions(given: GossipNodeOptions, fixed: Partial<NodeLimits> = {}): Promise<CheckedOptions> {
  expect(typeof given === 'object' && given !== null, 'options', "to be an object such as { dir: './ann' }", given);
  expectNodeOptions(given);
  const {
    dir,
    wait = false,
    network = 'hearsay',
    password,
    discover = true,
    relay: carry = 'pals',
    direct = true,
    nearby = false,
  } = given;
  const needsNoDir = dir === undefined && given.store !== undefined && given.identity !== undefined;
  expect(
    needsNoDir || isText(dir),
    'dir',
    'to be the name of a directory (or omit it and give both `store` and `identity`)',
    dir,
  );
  for (const [field, value] of Object.entries({ wait, discover, direct }))
    expect(typeof value === 'boolean', field, 'to be true or false', value);
  expect(
    isText(network) && Buffer.byteLength(network) <= MAX_NETWORK_BYTES,
    'network',
    `to be a string of 1 to ${MAX_NETWORK_BYTES} bytes`,
    network,
  );
  checkPassword(password);
  expect(DURABILITIES.has(given.durability), 'durability', 'to be process or power', given.durability);
  expect(CARRIES.has(carry), 'relay', 'to be pals, anybody or false', carry);
  expect(NEARBIES.has(nearby), 'nearby', 'to be pals or false', nearby);
  expectUser(given);
  expectParts(given);
  const schemes = schemesOf(given.transports);
  const toDial: ReadAddress = (address, field) => readAddressToDial(address, field, schemes);
  const asOwn: ReadAddress = (address, field) => readAddress(address, field, schemes);
  const announced = listOf(given.announce);
  expect(Array.isArray(announced), 'announce', 'to be a list of addresses', announced);
  const announce = await addresses(
    'announce',
    announced.filter((address) => address !== ROUTER),
    asOwn,
  );
  expect(announce.length <= MAX_ANNOUNCED, 'announce', `to have at most ${MAX_ANNOUNCED} addresses`, announce.length);
  announce.forEach(expectDialable);
  return {
    name: given.name,
    listen: await addresses('listen', listOf(given.listen), asOwn),
    listensByDefault: listensByDefault(given),
    announce,
    asksRouter: announced.includes(ROUTER),
    carry,
    direct,
    stun: stunIn(given),
    isKeeperForAnybody: false,
    keepers: [],
    outbox: false,
    nearby,
    bootstrap: [...new Set(await addresses('bootstrap', given.bootstrap ?? [], toDial))],
    discover,
    overlay: overlayIn(given),
    admins: adminsIn(given),
    limits: limitsIn(given, fixed),
    network,
    networkKey: password === undefined ? undefined : await networkKeyOf(password, network),
    otherNetworkKeys: await Promise.all(otherFormsOf(password).map((form) => networkKeyOf(form, network))),
    schemes,
  };
}

function limitsIn(given: GossipNodeOptions, fixed: Partial<NodeLimits> = {}): NodeLimits {
  const checked = limits(given.limits, logsStayInRam(given));
  const maxLogBytes = fixed.maxSavedBytes ?? checked.maxLogBytes;
  const overtime = (given.limits?.closeTimeoutMs ?? fixed.closeTimeoutMs) === undefined ? {} : { closeOvertimeMs: 0 };
  return nodeLimits({ ...checked, maxLogBytes, ...overtime, ...fixed });
}

function logsStayInRam({ store }: GossipNodeOptions): boolean {
  if (store === undefined) return !hasDurableStorage;
  return !readsSynchronously(store) || !('permanence' in store.supports && store.supports.permanence === true);
}

function overlayIn({ overlay = {} }: GossipNodeOptions): OverlayOptions {
  expectOptions(overlay, [...OVERLAY_RANGES.keys()], 'overlay');
  for (const [field, [min, max]] of OVERLAY_RANGES) {
    const value = overlay[field];
    const fits = value === undefined || (Number.isInteger(value) && value >= min && value <= max);
    expect(fits, `overlay.${field}`, `to be an integer from ${min} to ${max}`, value);
  }
  return { ...overlay };
}

/** An editor may save `é` as one code point or as two. A node dials with its own form, and accepts either. */
function otherFormsOf(password: string = ''): readonly string[] {
  return [password.normalize('NFC'), password.normalize('NFD')].filter((form) => form !== password);
}

/**
 * Derives the network's 32-byte key from its password. scrypt makes guessing slow. It also hashes in the network's id,
 * so that one password gives different keys in different networks.
 */
function networkKeyOf(password: string, network: string): Promise<Uint8Array> {
  // With a cost of 2^15 (r = 8, p = 1), each guess of the password takes 32 MiB of memory.
  return primitives().scrypt(Buffer.from(password, 'utf8'), Buffer.from(`hearsay/1 network\0${network}`, 'utf8'), 15);
}

/** Whether the node opens its default listener: `listen` is absent, and one of the transports speaks WebSocket. */
function listensByDefault({ listen, transports }: GossipNodeOptions): boolean {
  return listen === undefined && (transports?.some(({ schemes }) => schemes.includes('ws')) ?? true);
}

function listOf(given: string | readonly string[] | false = []): readonly string[] {
  if (given === false) return [];
  return typeof given === 'string' ? [given] : given;
}

function expectDialable(address: string): void {
  const parsed = parseAddress(address);
  if (parsed.peer !== undefined)
    throw new HearsayError('HEARSAY_BAD_ADDRESS', {
      field: 'announce',
      rule: 'to be without a peer id: the node adds its own',
      value: address,
    });
  if (!isDialable(parsed) || parsed.scheme === 'dnsaddr')
    throw new HearsayError('HEARSAY_BAD_ADDRESS', {
      field: 'announce',
      rule: 'to be an address that others can dial',
      value: address,
    });
}

type ReadAddress = (address: string, field: string) => Promise<Address>;

/** Turns addresses and multiaddrs into URLs. */
export async function addresses(
  field: string,
  given: readonly string[],
  read: ReadAddress,
): Promise<readonly string[]> {
  expect(Array.isArray(given), field, 'to be a list of addresses', given);
  const urls: string[] = [];
  for (const address of given) {
    const { url, peer } = await read(address, field);
    urls.push(formatAddress(url, peer));
  }
  return urls;
}

function stunIn({ stun = [] }: GossipNodeOptions): readonly Candidate[] {
  const isList = Array.isArray(stun) && stun.length <= MAX_STUN_SERVERS;
  expect(isList, 'stun', `to be a list of at most ${MAX_STUN_SERVERS} STUN servers`, stun);
  return stun.map((uri: unknown) => {
    const server = typeof uri === 'string' ? parseStunUri(uri) : undefined;
    expect(server !== undefined, 'stun', "to list URIs such as 'stun:stun.example:3478'", uri);
    return server;
  });
}

function adminsIn({ admins = [] }: GossipNodeOptions): ReadonlySet<PeerId> {
  expect(Array.isArray(admins), 'admins', 'to be a list of peer ids', admins);
  return new Set(admins.map(peerId));
}

function expectUser({ name, allowGroupAccess = false }: GossipNodeOptions): void {
  expect(typeof allowGroupAccess === 'boolean', 'allowGroupAccess', 'to be true or false', allowGroupAccess);
  if (name !== undefined) expectPersonName(name);
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function expectPersonName(name: unknown): void {
  expect(isPersonName(name), 'name', 'to be 1 to 64 bytes, without control characters', name);
}

export function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}

/** Validates the options that replace parts of a node: store, identity, logger, transports and clock. */
function expectParts({ store, identity, logger, clock, transports }: GossipNodeOptions): void {
  if (store !== undefined) expectMethods('store', store, 'an abstract-level database', 'open', 'batch');
  if ((identity ?? undefined) !== undefined)
    expectMethods('identity', identity, 'an identity, as from `createIdentity`', 'sign');
  if (logger !== undefined) expectMethods('logger', logger, 'a logger such as `console`', 'info');
  expect(Array.isArray(transports ?? []), 'transports', 'to be a list of transports', typeof transports);
  for (const transport of transports ?? []) expectMethods('transports', transport, 'a list of transports', 'dial');
  expectMethods('clock', clock ?? systemClock, 'a clock with `now` and `after`', 'now', 'after');
}

function checkPassword(password: unknown): void {
  const shown = password === '' ? password : typeof password;
  expect(password === undefined || isText(password), 'password', 'to be a string that is not empty', shown);
}
