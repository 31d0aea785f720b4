/** Has the home router forward the ports that we listen on. Shell. */
import { openPort } from '#platform';
import { parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import type { PortMappingStatus } from './reachability.ts';

export class PortMappings {
  answer: PortMappingStatus = 'not-asked';
  /** Where others can dial us, by the address that we listen on. */
  readonly #forwarded = new Map<string, string>();
  #closings: readonly (() => Promise<void>)[] = [];
  #isProven = false;
  readonly #openPort: typeof openPort;

  constructor(open: typeof openPort = openPort) {
    this.#openPort = open;
  }

  /** Addresses at which the router says that others can dial us. */
  get addresses(): readonly string[] {
    return [...this.#forwarded.values()];
  }

  /** Whether nobody from elsewhere has come in yet. Routers promise more than they do. */
  isUnproven(address: string): boolean {
    return !this.#isProven && this.addresses.includes(address);
  }

  /** Somebody dialled us directly. */
  inboundFrom(host: string): void {
    if (this.#forwarded.size > 0 && host !== '' && privateNetworkOf(host) === undefined) this.#isProven = true;
  }

  /** @param changed called after each answer. `isNews`: it is another one than before */
  open(listening: readonly string[], changed: (isNews: boolean) => void): void {
    this.#closings = listening.flatMap((address) => {
      const { scheme, port = 0 } = parseAddress(address);
      if (port === 0) return [];
      // At the UDP port of a WebSocket address, pals ask how others see them.
      const closing = this.#openPort(port, scheme === 'rtc' ? ['udp'] : ['tcp', 'udp'], (open) => {
        const before = this.answer;
        const isShared = open !== undefined && privateNetworkOf(open.host) !== undefined;
        const now = open === undefined || isShared ? undefined : addressAt(address, open);
        if (now !== this.#forwarded.get(address)) this.#isProven = false;
        if (now === undefined) this.#forwarded.delete(address);
        else this.#forwarded.set(address, now);
        this.answer = this.#forwarded.size > 0 ? 'open' : isShared ? 'shared' : 'closed';
        changed(this.answer !== before);
      });
      return [closing];
    });
  }

  async close(): Promise<void> {
    await Promise.all(this.#closings.map((close) => close()));
  }
}

/** The address that others dial, with the fingerprint behind it, if there is one. */
function addressAt(listening: string, { host, port }: { readonly host: string; readonly port: number }): string {
  return parseAddress(listening).url.replace(/^([^:]+:\/\/)[^/]+/, `$1${host}:${port}`);
}
