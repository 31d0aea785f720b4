/** The sentences of `explain` on the links and addresses that a node lacks now. Loaded on demand. */
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { DialTarget, PeerState } from '../../network/peers/connections/connection-manager-types.ts';
import { parseAddress, privateNetworkOf } from '../../transport/address/address.ts';
import { isRelayAddress } from '../../transport/address/url-paths.ts';
import { escaped } from './failure-text.ts';
import type { LinkRecords } from './link-records.ts';

/** The most bootstrap nodes, and the most friends, that get a sentence (our choice). */
export const MAX_LINK_SENTENCES = 16;

/** A LAN listener's access key, or a reservation id. Either lets its reader dial a peer. */
const SECRET_PATH = /\/(to|near)\/[0-9a-f]{32}/g;

const NO_PAL =
  "The node has no pal. Redeem a friend's `pals.invite()`. If you expected pals, it may have started in another `dir`: use an absolute path.";
const NO_ADDRESS =
  'This node has no address of it. Redeem a fresh invite of it, or name it in `bootstrap`. If it cannot be dialled, it needs a relay in its own `bootstrap`.';
const PROXY = 'A proxy in front of it must pass WebSockets on.';
const FULL = 'If it is full, raise its `limits.maxLinks`, or use a further node.';

/** @param needsPals whether the app gossips only with pals */
export function linkSentences(
  records: LinkRecords,
  needsPals: boolean,
  label: (peer: PeerId) => string,
): readonly string[] {
  const { network, invites } = records;
  const { connections } = network.dialState;
  const pals = [...connections.all].flatMap(({ peer, isPal }) => (isPal ? peer : []));
  const friends = [...new Set([...invites.inviters, ...pals])];
  const unlinked = friends.filter((peer) => connections.get(peer)?.link === undefined);
  const ofFriends = unlinked.flatMap((peer) => {
    const cause = friendCause(records, peer);
    const waits = network.isPal(peer) ? '' : ', whose invite waits until both are online';
    return cause === undefined ? [] : `No link to ${label(peer)}${waits}. ${cause}`;
  });
  return [
    ...(needsPals && friends.length === 0 ? [NO_PAL] : []),
    ...bounded([...connections.addressTargets].flatMap((target) => bootstrapSentence(records, target) ?? [])),
    ...bounded(ofFriends),
  ];
}

function bounded(sentences: readonly string[]): readonly string[] {
  const more = sentences.length - MAX_LINK_SENTENCES;
  return more > 0 ? [...sentences.slice(0, MAX_LINK_SENTENCES), `And ${more} more.`] : sentences;
}

function bootstrapSentence({ network }: LinkRecords, { target, peer, failures, next }: DialTarget): string | undefined {
  const { connections, bootstrap } = network.dialState;
  const { url, scheme } = parseAddress(target);
  const node = bootstrap.get(url);
  if (node === undefined) return undefined;
  const known = peer && connections.get(peer);
  if (known?.link !== undefined) {
    const cause = connections.relayAddresses.length === 0 ? reservationCause(known) : undefined;
    return cause && `The bootstrap node ${shown(url)} gives this node no relay address. ${cause}`;
  }
  const start = `No link to the bootstrap node ${shown(url)}.`;
  const { error } = node;
  if (error !== undefined) {
    const mayBeProxy = scheme.startsWith('ws') && (isSilence(error) || error.value === 'not-hearsay');
    return `${start} ${failureText(error)}${mayBeProxy ? ` ${PROXY}` : ''}`;
  }
  if (node.isRefusing) return `${start} It has ended the link. ${FULL}`;
  if (next?.why === 'full') return `${start} All links of this node are in use. Raise \`limits.maxLinks\`.`;
  // A `dnsaddr` fails at the addresses that it stands for.
  return failures > 0 && scheme === 'dnsaddr' ? `${start} Check its TXT records, and that their nodes run.` : undefined;
}

/** `undefined` unless this node wants a reservation on the link, and has failed to get it. */
function reservationCause({ link, next, reservation }: PeerState): string | undefined {
  const isWanted = next?.how === 'door' || reservation !== undefined;
  if (link === undefined || link.isRelayed || link.failures === 0 || !isWanted) return undefined;
  if (next?.why !== 'refused') return 'The reservation fails. Its proxy must pass on all paths, such as `/wait`.';
  return link.isToRelay
    ? 'It is full. Name a further relay.'
    : 'It relays only for its friends, or for nobody. If others cannot dial this node, name a `hearsay relay`, which serves anybody.';
}

/** `undefined` until a dial has failed. */
function friendCause(records: LinkRecords, peer: PeerId): string | undefined {
  const failure = records.failureOf(peer);
  const known = records.network.addressesOf(peer);
  // The addresses of an inviter are in the invite.
  if (failure === undefined) return known.length === 0 && records.network.isPal(peer) ? NO_ADDRESS : undefined;
  const { address, error } = failure;
  if (error.value === 'wrong-peer')
    return `Another node answers at ${shown(parseAddress(address).url)}. If your friend has a new id or address, redeem a fresh invite.`;
  return isSilence(error) ? `${failureText(error)} ${silenceRemedy([address, ...known])}` : failureText(error);
}

function silenceRemedy(addresses: readonly string[]): string {
  const parsed = addresses.map((address) => parseAddress(address));
  const relayed = parsed.filter(({ url }) => isRelayAddress(url)).length;
  if (relayed < parsed.length && parsed.every(({ host }) => privateNetworkOf(host) === 'loopback'))
    return 'If it runs on another machine, it listens only on loopback: leave out its `listen`.';
  return relayed > 0
    ? 'If it runs, check that both nodes reach its relay.'
    : 'If it runs behind a firewall or a NAT, give both nodes a relay in `bootstrap`.';
}

function isSilence({ code }: HearsayError): boolean {
  return code === 'HEARSAY_UNREACHABLE';
}

/** Of a cause, only the system's code is quoted, such as `ENOTFOUND`: a transport's own text may have credentials. */
function failureText({ code, message, cause }: HearsayError): string {
  const system = String((Object(cause) as { readonly code?: unknown }).code);
  const text = shown(message).replace(/\.?$/, /^(?!HEARSAY)[A-Z_]{1,48}$/.test(system) ? ` (${system}).` : '.');
  return code === 'HEARSAY_REFUSED' ? `${text} ${FULL}` : text;
}

function shown(text: string): string {
  return escaped(text.replace(SECRET_PATH, '/$1/…').replace(/#[0-9a-f]{64}/g, ''));
}
