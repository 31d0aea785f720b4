/** Says in plain words who can reach this node, and what would help. */
import { parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import { isRelayAddress } from '../../../transport/address/relay-address.ts';

/** The home router's answer to our question for a port. We only ask if we listen. */
export type PortMappingStatus = 'not-listening' | 'not-asked' | 'open' | 'closed' | 'shared';

/** Who can reach a node. See `HearsayNode.reach`. */
export interface Reach {
  /**
   * `anybody`: everywhere. `through-friends`: everywhere, because friends carry its links. `network`: only in its own
   * network. `nobody`: it has to dial others.
   */
  readonly who: 'anybody' | 'through-friends' | 'network' | 'nobody';
  /** The same in a sentence, and what would help. */
  readonly text: string;
  /**
   * Whether your friends get your messages while this node is offline, and what would help. Absent without an open
   * group that has others in it. `group.keepers$` emits when it may have changed.
   */
  readonly offline?: string;
}

const RELAY_HINT = 'Accept the invite of a friend whom others can reach, who then passes your connections on.';
const HELP: Readonly<Record<PortMappingStatus, string>> = {
  'not-listening': RELAY_HINT,
  'not-asked': `${RELAY_HINT} Or start the node with \`announce: 'router'\` (in the command, \`--host-alias router\`), which asks your router to let others in.`,
  open: RELAY_HINT,
  closed: `${RELAY_HINT} Your router does not let others in when asked. You can forward a port there yourself, and name it in \`announce\`.`,
  shared: `${RELAY_HINT} Your router cannot help, because your provider gives several homes one address.`,
};

/**
 * @param sure where others can dial us, without addresses at which a router may stop them
 * @param all with those. They count where there are no others, as on a server with IPv6 alone
 */
export function reachOf(sure: readonly string[], all: readonly string[], router: PortMappingStatus): Reach {
  const networkOf = (address: string): string | undefined => privateNetworkOf(parseAddress(address).host);
  const addresses = sure.some((address) => networkOf(address) !== 'loopback') ? sure : all;
  const networks = addresses.filter((address) => !isRelayAddress(address)).map(networkOf);
  if (networks.includes(undefined)) return { who: 'anybody', text: 'Others can reach you from everywhere.' };
  if (addresses.some(isRelayAddress))
    return {
      who: 'through-friends',
      text: 'Others can reach you from everywhere, because a friend passes your connections on.',
    };
  if (networks.some((network) => network !== 'loopback'))
    return { who: 'network', text: `Only people in your own network can reach you. ${HELP[router]}` };
  return { who: 'nobody', text: `Nobody else can reach you. ${HELP[router]}` };
}
