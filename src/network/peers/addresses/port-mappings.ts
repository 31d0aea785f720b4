/** NAT port mapping: asks the home router to forward the ports that this node listens on. I/O adapter. */
import { openPort } from '#platform';
import { parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import type { PortMappingStatus } from './own-node-reachability.ts';

export class PortMappings {
  answer: PortMappingStatus = 'not-asked';
  /** For each listening address, the external address that the home router forwards to it. */
  readonly #forwarded = new Map<string, string>();
  #closings: readonly (() => Promise<void>)[] = [];
  #isProven = false;
  readonly #openPort: typeof openPort;

  constructor(open: typeof openPort = openPort) {
    this.#openPort = open;
  }

  /** The external addresses that the router claims to forward. */
  get addresses(): readonly string[] {
    return [...this.#forwarded.values()];
  }

  /** Whether the first answer to a request is still due. */
  get isAsking(): boolean {
    return this.#closings.length > 0 && this.answer === 'not-asked';
  }

  /** Whether the address is a mapping that no public host has used yet. Routers report mappings that do not work. */
  isUnproven(address: string): boolean {
    return !this.#isProven && this.addresses.includes(address);
  }

  /** Records a direct inbound link. One from a public host proves that the router's port mappings work. */
  inboundFrom(host: string): void {
    if (this.#forwarded.size > 0 && host !== '' && privateNetworkOf(host) === undefined) this.#isProven = true;
  }

  /**
   * Requests a mapping for each listening address.
   * @param changed called after each answer of the router. `isNews`: the status differs from before
   */
  open(listening: readonly string[], changed: (isNews: boolean) => void): void {
    this.#closings = listening.flatMap((address) => {
      const { scheme, port = 0 } = parseAddress(address);
      if (port === 0) return [];
      // A WebSocket address also needs its UDP port, where this node serves STUN.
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

/** A listening address with the mapping's external host and port. Any fingerprint in its path stays. */
function addressAt(listening: string, { host, port }: { readonly host: string; readonly port: number }): string {
  return parseAddress(listening).url.replace(/^([^:]+:\/\/)[^/]+/, `$1${host}:${port}`);
}
