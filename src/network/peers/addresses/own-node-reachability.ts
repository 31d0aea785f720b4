/** Classifies this node's reachability for `node.reach`, with advice in plain words for the user. */
import { parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import { isBrokerAddress, isRelayAddress } from '../../../transport/address/url-paths.ts';

/** The result of requesting a port mapping. `closed`: refused or unanswered. `shared`: carrier-grade NAT. */
export type PortMappingStatus = 'not-listening' | 'not-asked' | 'open' | 'closed' | 'shared';

/** Whether and how other peers can connect to this node. @category Networks */
export interface Reach {
  /**
   * From where the node can be dialled. The node infers this from its addresses, and does not test them.
   * docs/reference/node.md#reach explains each value.
   */
  readonly who:
    /** From everywhere. */
    | 'anybody'
    /**
     * Through a relay that is up, from wherever that can be dialled.
     *
     * Integrations: [An MQTT broker](../../../../docs/extensions/integrations/mqtt.md) counts as a relay.
     */
    | 'through-friends'
    /** Only from its own network. */
    | 'network'
    /** From its own computer at most. It has to dial others. */
    | 'nobody';
  /** A sentence for the user that says from where the node can be dialled, and how to improve that. */
  readonly text: string;
  /**
   * A sentence for the user that says whether friends get their messages while this node is offline, and how to improve
   * that. Absent unless an open group has other members. Read it again when a group's list of keepers
   * (`group.keepers$`) changes.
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
 * Classifies reachability from this node's addresses.
 * @param sure the addresses that no home router's firewall is likely to block
 * @param all every address. These are used instead if `sure` has only loopback, as on a server with IPv6 alone
 */
export function reachOf(sure: readonly string[], all: readonly string[], router: PortMappingStatus): Reach {
  const networkOf = (address: string): string | undefined => privateNetworkOf(parseAddress(address).host);
  const addresses = sure.some((address) => networkOf(address) !== 'loopback') ? sure : all;
  const networks = addresses.filter((address) => !isRelayAddress(address)).map(networkOf);
  if (networks.includes(undefined)) return { who: 'anybody', text: 'Others can reach you from everywhere.' };
  if (addresses.some((address) => isBrokerAddress(address) && networkOf(address) === undefined))
    return { who: 'through-friends', text: 'Others can reach you from everywhere, through a server of this app.' };
  const relays = addresses.filter(isRelayAddress).map(networkOf);
  if (relays.length > 0)
    return {
      who: 'through-friends',
      text: relays.includes(undefined)
        ? 'Others can reach you from everywhere, because a friend passes your connections on.'
        : `Only people in a friend's network can reach you. ${HELP[router]}`,
    };
  if (networks.some((network) => network !== 'loopback'))
    return { who: 'network', text: `Only people in your own network can reach you. ${HELP[router]}` };
  return { who: 'nobody', text: `Nobody else can reach you. ${HELP[router]}` };
}

/** Whether an address may work only in the LAN: home routers block inbound IPv6. Those in `named` are trusted. */
export function mayBeFirewalled(address: string, named: readonly string[]): boolean {
  return parseAddress(address).host.includes(':') && !isRelayAddress(address) && !named.includes(address);
}
