/** The options of `createNode`. They are checked once, and every error names its option. */
import { Buffer, hasDurableStorage } from '#platform';
import { expectMethods, expectOptions } from '../../base/argument-checks.ts';
import type { Carry } from '../../network/relay/relay-server.ts';
import { primitives } from '../../base/crypto/index.ts';
import { systemClock, type Clock } from '../../base/clock.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { peerId, type PeerId } from '../../base/ids.ts';
import { limits, nodeLimits, type Limits, type NodeLimits } from '../../base/limits.ts';
import { isPersonName } from '../../marks/name-validation.ts';
import { readsSynchronously } from '../../store/cold-values.ts';
import { formatAddress, isDialable, parseAddress, readAddress, type Address } from '../../transport/address/address.ts';
import { readAddressToDial, schemesOf } from '../../transport/address/address-to-dial.ts';
import { seedOf, type Identity } from '../../transport/identity.ts';
import type { Candidate } from '../../transport/rtc/ice-dtls-parameters.ts';
import { parseStunUri } from '../../transport/rtc/stun-uri.ts';
import type { Transport } from '../../transport/transport.ts';
import type { Backup } from '../../extensions/devices/backup/backup.ts';
import type { OpenKeeperOptions } from '../../extensions/keepers/server/open/options.ts';
import { expectNodeOptions } from './expect-node-options.ts';
import type { Logger } from '../root/logger.ts';

/**
 * An `abstract-level` database. The type names only a few identifying members, so that your compiler needs none of that
 * package's types.
 * @category Advanced
 */
export interface LevelDatabase {
  /** This, `supports` and `open` have their meanings of `abstract-level`. */
  readonly status: string;
  readonly supports: { readonly encodings: object };
  open(): Promise<void>;
}

/**
 * The options of `createNode`. Only `dir` is required, and not even that if you give `store` and `identity`.
 * @category Basics
 */
export interface NodeOptions {
  /**
   * Directory for the identity and the database, created if necessary. In a browser, a name for them in its IndexedDB.
   * One node at a time can use it.
   */
  readonly dir?: string;
  /**
   * If another node uses `dir`, waits until it has closed, instead of throwing `HEARSAY_LOCKED`.
   * @defaultValue false
   */
  readonly wait?: boolean;
  /**
   * Accepts an identity file to which its Unix group has access, as on a Kubernetes volume with `fsGroup`.
   * @defaultValue false, unless the environment has `HEARSAY_ALLOW_GROUP_ACCESS=1`
   */
  readonly allowGroupAccess?: boolean;
  /**
   * Your name, as friends see it in groups and invites. Nobody checks it.
   * @defaultValue the first 8 digits of the node's id
   */
  readonly name?: string;
  /**
   * Makes this node a device of the person who made the link with `node.me.link()`: with the same groups, friends and
   * name. `createNode` resolves once everything is here, or after 5 s. You can leave it in the code: a device that is
   * linked already ignores it.
   * @beta
   */
  readonly link?: string;
  /**
   * Called while the option `link` adds this node to a person's devices, with six digits to show to the user. The
   * existing device shows the same digits when it asks its user to confirm the new one.
   * @beta
   */
  readonly showCode?: (code: string) => void;
  /**
   * Where to listen: `ws://127.0.0.1:7700` or, as everywhere, a multiaddr. Port 0 picks a free port. `false`: nowhere.
   * @defaultValue all networks of this computer, on a port that the node chooses once and keeps.
   */
  readonly listen?: string | readonly string[] | false;
  /**
   * More addresses where others can dial this node, for example a domain name or a forwarded port. `router` asks your
   * home router to forward one.
   */
  readonly announce?: string | readonly string[];
  /**
   * The peers for which this node acts as a circuit relay, so that they can be dialled at its address. It sees who
   * calls whom, but no content. Applies only if others can dial this node. @defaultValue pals
   */
  readonly relay?: Carry;
  /**
   * Whether to be a keeper: to store and forward up to 32 MiB of encrypted messages for your pals' groups, whose
   * members then need not be online together. @defaultValue true, but false in browsers
   * @beta
   */
  readonly storeForFriends?: boolean;
  /** Makes this node a keeper for all peers, with a quota for each, as `hearsay relay --store` does. @beta */
  readonly storeForAnybody?: OpenKeeperOptions;
  /**
   * Up to four addresses of keepers that store for anybody, such as `hearsay relay --store`. The node's groups leave
   * their encrypted changes there, so members need not be online together. The addresses also count as `bootstrap`.
   * @beta
   */
  readonly keepers?: readonly string[];
  /**
   * Whether apps among friends also leave their messages at the `keepers`, so that friends need not be online together.
   * Those relays then learn who your friends are. Turning it off erases the outbox. @defaultValue false
   * @beta
   */
  readonly outbox?: boolean;
  /**
   * With `pals`, you and your pals find each other when you are in the same network, also without internet. So do
   * members of your topics and groups who are not your pals. Others there learn that hearsay runs, and not who you are.
   * Needs the package `multicast-dns`. @defaultValue false
   */
  readonly nearby?: 'pals' | false;
  /**
   * Whether to upgrade relayed links to pals to direct ones, by hole punching. It reveals your IP addresses to those
   * pals, and takes load off the relay. In Node it needs the package `node-datachannel`.
   * @defaultValue true
   */
  readonly direct?: boolean;
  /**
   * Up to four STUN servers for hole punching, such as `stun:stun.example:3478`. Links through a `wss://` relay need
   * one to become direct. The servers learn your IP address.
   * @defaultValue none but the peers that this node dialled at `ws://` or `rtc://` addresses
   */
  readonly stun?: readonly string[];
  /**
   * Nodes to stay connected to, through which this node joins topics that are open to anybody. `/dnsaddr/<name>` stands
   * for the addresses in its TXT records. In each option, `https://` means `wss://`, and `http://` `ws://`.
   */
  readonly bootstrap?: readonly string[];
  /**
   * Whether to dial unknown peers that other peers introduce to this node. This matters for gossip apps whose `hear` or
   * `tell` policy is `anybody`. With `false`, this node still introduces other peers to each other.
   * @defaultValue true
   */
  readonly discover?: boolean;
  /**
   * Tunes the HyParView overlays of this node's topics and groups. Give all nodes the same values.
   * @category Advanced
   */
  readonly overlay?: OverlayOptions;
  /**
   * Restores a backup, and makes this node a new device of the person who saved it. At subsequent starts the option has
   * no effect. See `node.me.backup`.
   * @beta
   */
  readonly backup?: Backup;
  /** The node's key pair, used instead of `<dir>/identity`. */
  readonly identity?: Identity;
  /** Any `abstract-level` database, used instead of `<dir>/db`. It stays open when the node closes. */
  readonly store?: LevelDatabase;
  /**
   * With `power`, a call resolves and a message leaves only once it is synced, so both survive a power cut. With
   * `process`, nothing waits for a sync, and saved data survive only a killed process.
   * @defaultValue power
   */
  readonly durability?: 'process' | 'power';
  /**
   * Peers that may change the gossip config of this node's agents.
   * @category Advanced
   */
  readonly admins?: readonly string[];
  readonly limits?: Partial<Limits>;
  /**
   * The network's name, 1 to 64 bytes. Nodes of different networks refuse each other.
   * @defaultValue hearsay
   */
  readonly network?: string;
  /** The network's password. Peers without it are refused. */
  readonly password?: string;
  /**
   * The transports over which the node dials and listens.
   * @defaultValue WebSockets and WebRTC: `[wsTransport(), rtcTransport()]`
   */
  readonly transports?: readonly Transport[];
  /** Time and timers, for tests. */
  readonly clock?: Clock;
  /**
   * Receives a log line for each event of the node and its apps, with fields such as the peer, the topic and the reason
   * for a failure. A logger of the `pino` package can be passed as it is.
   * @defaultValue none
   */
  readonly logger?: Logger;
}

/** The options that only a node with groups has. */
export type GroupsOption = 'link' | 'showCode' | 'backup' | 'storeForFriends' | 'storeForAnybody';

/**
 * `NodeOptions` without `link`, `showCode`, `backup`, `storeForFriends` and `storeForAnybody`.
 * @category Basics
 */
export type GossipNodeOptions = Omit<NodeOptions, GroupsOption>;

/** The HyParView settings of a node's topics and groups, for {@link NodeOptions.overlay}. @category Networks */
export interface OverlayOptions {
  /**
   * The size of the active view: neighbours in each overlay, 2 to 16.
   * @defaultValue 5
   */
  readonly activeViewSize?: number;
  /**
   * The interval between two shuffles of the passive view, 1 s to 1 hour.
   * @defaultValue 60,000
   */
  readonly shuffleIntervalMs?: number;
}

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
  readonly keep: boolean;
  readonly storeForAnybody: Required<OpenKeeperOptions> | undefined;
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
/** As many keepers as a group uses. */
const MAX_KEEPERS = 4;
export const MIN_STORE_BYTES = 1_000_000;
/** Enough for the largest upload. */
export const MIN_QUOTA_BYTES = 65_536;
/** Members count on 30 days at any keeper. The default covers a group that meets once a year (our choice). */
const STORE_DAYS = { min: 30, max: 36_500, default: 400 } as const;
const DEFAULT_QUOTA_BYTES = 256 * 2 ** 20;
const MAX_NETWORK_BYTES = 64;
/** The value in `announce` that asks the home router for a port mapping. */
const ROUTER = 'router';

/**
 * Validates the options, and fills in defaults.
 * @param fixed internal limits, which tests and `hearsay relay` override
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS`, `HEARSAY_BAD_PEER_ID`
 */
export async function checkOptions(given: NodeOptions, fixed: Partial<NodeLimits> = {}): Promise<CheckedOptions> {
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
    storeForFriends: keep = hasDurableStorage,
    nearby = false,
  } = given;
  const needsNoDir = dir === undefined && given.store !== undefined && given.identity !== undefined;
  expect(
    needsNoDir || isText(dir),
    'dir',
    'to be the name of a directory (or omit it and give both `store` and `identity`)',
    dir,
  );
  for (const [field, value] of Object.entries({ wait, discover, direct, storeForFriends: keep }))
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
  const keepers = await keepersIn(given, toDial);
  return {
    name: given.name,
    listen: await addresses('listen', listOf(given.listen), asOwn),
    listensByDefault: listensByDefault(given),
    announce,
    asksRouter: announced.includes(ROUTER),
    carry,
    direct,
    stun: stunIn(given),
    keep,
    storeForAnybody: storeForAnybodyIn(given),
    keepers,
    outbox: outboxIn(given, keepers),
    nearby,
    bootstrap: [...new Set([...(await addresses('bootstrap', given.bootstrap ?? [], toDial)), ...keepers])],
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

function limitsIn(given: NodeOptions, fixed: Partial<NodeLimits> = {}): NodeLimits {
  const checked = limits(given.limits, logsStayInRam(given));
  // A copy of a rumor can wait in an outbox for as long as its writer is away, and then again at each hop.
  const seenRetentionMs = given.outbox === true ? Number.MAX_SAFE_INTEGER : checked.seenRetentionMs;
  const maxLogBytes = fixed.maxSavedBytes ?? checked.maxLogBytes;
  const overtime = (given.limits?.closeTimeoutMs ?? fixed.closeTimeoutMs) === undefined ? {} : { closeOvertimeMs: 0 };
  return nodeLimits({ ...checked, seenRetentionMs, maxLogBytes, ...overtime, ...fixed });
}

function logsStayInRam({ store }: NodeOptions): boolean {
  if (store === undefined) return !hasDurableStorage;
  return !readsSynchronously(store) || !('permanence' in store.supports && store.supports.permanence === true);
}

function overlayIn({ overlay = {} }: NodeOptions): OverlayOptions {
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
function listensByDefault({ listen, transports }: NodeOptions): boolean {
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
async function addresses(field: string, given: readonly string[], read: ReadAddress): Promise<readonly string[]> {
  expect(Array.isArray(given), field, 'to be a list of addresses', given);
  const urls: string[] = [];
  for (const address of given) {
    const { url, peer } = await read(address, field);
    urls.push(formatAddress(url, peer));
  }
  return urls;
}

function stunIn({ stun = [] }: NodeOptions): readonly Candidate[] {
  const isList = Array.isArray(stun) && stun.length <= MAX_STUN_SERVERS;
  expect(isList, 'stun', `to be a list of at most ${MAX_STUN_SERVERS} STUN servers`, stun);
  return stun.map((uri: unknown) => {
    const server = typeof uri === 'string' ? parseStunUri(uri) : undefined;
    expect(server !== undefined, 'stun', "to list URIs such as 'stun:stun.example:3478'", uri);
    return server;
  });
}

function outboxIn({ outbox = false, identity }: NodeOptions, keepers: readonly string[]): boolean {
  expect(typeof outbox === 'boolean', 'outbox', 'to be true or false', outbox);
  expect(!outbox || keepers.length > 0, 'keepers', 'to name a relay with a store, since `outbox` is on', keepers);
  const hasSeed = identity === undefined || seedOf(identity) !== undefined;
  const rule = 'to come from `createIdentity`, `identityFromSeed` or `openIdentity`, since `outbox` is on';
  expect(!outbox || hasSeed, 'identity', rule, typeof identity);
  return outbox;
}

async function keepersIn(given: NodeOptions, read: ReadAddress): Promise<readonly string[]> {
  const keepers = await addresses('keepers', given.keepers ?? [], read);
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

function adminsIn({ admins = [] }: NodeOptions): ReadonlySet<PeerId> {
  expect(Array.isArray(admins), 'admins', 'to be a list of peer ids', admins);
  return new Set(admins.map(peerId));
}

function expectUser({ name, link, showCode, allowGroupAccess = false }: NodeOptions): void {
  expect(typeof allowGroupAccess === 'boolean', 'allowGroupAccess', 'to be true or false', allowGroupAccess);
  if (name !== undefined) expectPersonName(name);
  expect(link === undefined || isText(link), 'link', 'to be a link from `node.me.link()`', link);
  expect(showCode === undefined || typeof showCode === 'function', 'showCode', 'to be a function', showCode);
}

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function expectPersonName(name: unknown): void {
  expect(isPersonName(name), 'name', 'to be 1 to 64 bytes, without control characters', name);
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}

/** Validates the options that replace parts of a node: store, identity, logger, transports and clock. */
function expectParts({ store, identity, logger, clock, transports }: NodeOptions): void {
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
