/** Refuses an address that a node could never dial, at the call that names it. */
import { isCodeLocal } from '#platform';
import { HearsayError } from '../../base/errors.ts';
import type { Transport } from '../transport.ts';
import { isDialable, readAddress, type Address } from './address.ts';
import { isBrokerAddress } from './url-paths.ts';

/** The URL schemes of the option `transports`, or of its default. */
export function schemesOf(transports: readonly Transport[] | undefined): readonly string[] {
  return transports?.flatMap(({ schemes }) => schemes) ?? ['ws', 'wss', 'rtc'];
}

/**
 * Reads an address as {@link readAddress} does.
 * @param schemes empty for a simulated node, whose links need no transport
 * @throws HearsayError `HEARSAY_BAD_ADDRESS`
 */
export async function readAddressToDial(text: string, option: string, schemes: readonly string[]): Promise<Address> {
  const address = await readAddress(text, option, schemes);
  const rule = brokenRule(address, schemes);
  if (rule === undefined) return address;
  const message = `Expected \`${option}\` ${rule}, got \`${address.url}\``;
  throw new HearsayError('HEARSAY_BAD_ADDRESS', { field: 'address', rule, value: address.url, message });
}

function brokenRule(address: Address, schemes: readonly string[]): string | undefined {
  if (!isDialable(address)) return 'to name a host and a port. 0.0.0.0, :: and port 0 are only for `listen`';
  if (address.scheme === 'dnsaddr')
    return isCodeLocal ? undefined : 'to be a URL, since a page cannot look up `/dnsaddr`';
  if (schemes.length === 0 || schemes.includes(address.scheme)) return undefined;
  if (isBrokerAddress(address.url)) return 'to be at no MQTT broker, unless `transports` has `mqttTransport`';
  const served = schemes.map((scheme) => `${scheme}://`).join(', ');
  return `to begin with one of ${served}. Any other scheme needs its transport in \`transports\``;
}
