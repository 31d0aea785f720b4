/**
 * The addresses at which others can dial this node without a relay. Opens the listeners, requests port mappings from
 * the home router, and reports changes. I/O adapter.
 */
import { isCodeLocal } from '#platform';
import { lazily } from '../../../base/util/lazy-import.ts';
import type { Store } from '../../../store/store.ts';
import { isDialable, parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import { mayBeFirewalled, reachOf } from './own-node-reachability.ts';
import type { Reach } from './own-node-reachability.ts';
import type { PortMappings } from './port-mappings.ts';

const load = /* @__PURE__ */ lazily(() => import('./listen-for-connections-chunk.ts'));

export interface DirectAddressesConfig {
  readonly listen: readonly string[];
  /** Whether to listen on a port that the node chooses itself. */
  readonly listensByDefault: boolean;
  readonly announce: readonly string[];
  /** Whether to request a port mapping from the home router. */
  readonly asksRouter: boolean;
}

export class DirectAddresses {
  readonly #config: DirectAddressesConfig;
  readonly #changed: () => void;
  readonly #listening: string[] = [];
  /** The router's port mappings. Undefined unless the node listens. */
  #portMappings: PortMappings | undefined;
  /**
   * Turns a listening address with a wildcard host, such as `0.0.0.0`, into this computer's actual addresses. The
   * initial value is a placeholder: the real function is imported on demand, before the node starts to listen.
   */
  #expand: (listening: string) => readonly string[] = (listening) => [listening];
  #direct: readonly string[] = [];
  #isSettled = false;

  /**
   * Creates the list of addresses at which peers can dial this node without a relay. It is empty until `listen` is
   * called.
   * @param changed called when those addresses change. Changes are reported only after the node has finished starting,
   *   which it signals by calling {@link settle}
   */
  constructor(config: DirectAddressesConfig, changed: () => void) {
    this.#config = config;
    this.#changed = changed;
  }

  /** This node's direct addresses, best first. */
  get direct(): readonly string[] {
    return this.#direct;
  }

  get listening(): readonly string[] {
    return this.#listening;
  }

  /**
   * Opens the node's listeners, and works out the addresses at which others can dial them.
   * @throws HearsayError `HEARSAY_PORT_IN_USE`, `HEARSAY_LISTEN_FAILED`
   */
  async listen(links: Pick<AnyLinks, 'listen'>, store: Pick<Store, 'readMeta' | 'writeMeta'>): Promise<void> {
    const { listen, listensByDefault } = this.#config;
    // If the app configured no listening address, a node normally starts a WebSocket server by default. Skip that in a
    // browser, which cannot accept WebSocket connections.
    if ((isCodeLocal && listensByDefault) || listen.length > 0) await this.#listen(links, store);
    this.#direct = this.#directNow();
  }

  async #listen(links: Pick<AnyLinks, 'listen'>, store: Pick<Store, 'readMeta' | 'writeMeta'>): Promise<void> {
    const { listen, listensByDefault } = this.#config;
    const { listenAt, listenOnPersistentPort, PortMappings, localAddresses, withoutRedundantIpv4 } = await load();
    this.#expand = localAddresses;
    this.#portMappings = new PortMappings();
    const listening = this.#listening;
    if (listensByDefault) listening.push(...(await listenOnPersistentPort(links, store)));
    for (const address of withoutRedundantIpv4(listen)) {
      const index = listening.length;
      const moved = (now: string): void => {
        listening[index] = now;
        this.refresh();
      };
      // Record each listening address as soon as it opens, without waiting for the others: pals may dial it at once and
      // ask for a relay reservation.
      listening.push(
        await (listen.length === 1 ? listenAt(links, store, address, moved) : links.listen(address, moved)),
      );
    }
  }

  /**
   * Starts port mapping and the reporting of address changes. Call it once the node has announced its first addresses.
   */
  settle(): void {
    this.#isSettled = true;
    if (this.#config.asksRouter) this.#portMappings?.open(this.#listening, (isNews) => this.refresh(isNews));
  }

  /**
   * Recomputes the addresses at which this node can be dialled without a relay, and notifies the network layer if they
   * have changed.
   * @param isNews notify it even if the addresses are the same, as when the status of the router's port mapping has
   *   changed
   */
  refresh(isNews: boolean = false): void {
    const direct = this.#directNow();
    if (!this.#isSettled || (!isNews && direct.join() === this.#direct.join())) return;
    this.#direct = direct;
    this.#changed();
  }

  /** Records a direct inbound link from `host`, which may prove that the router's port mapping works. */
  inboundFrom(host: string): void {
    this.#portMappings?.inboundFrom(host);
  }

  /** Classifies this node's reachability. @param all its addresses, including relay addresses */
  reachAt(all: readonly string[]): Reach {
    const sure = all.filter((address) => !this.#mayBeFirewalled(address));
    return reachOf(sure, all, this.#listening.length > 0 ? this.#portMappings!.answer : 'not-listening');
  }

  /**
   * Whether every peer that can dial `address` can also dial this node directly. If so, using a relay at that address
   * would not make this node reachable for anybody new.
   */
  covers(address: string): boolean {
    const networkOf = (each: string): string | undefined => privateNetworkOf(parseAddress(each).host);
    const isSure = (own: string): boolean =>
      isDialable(parseAddress(own)) && !this.#mayBeFirewalled(own) && this.#portMappings?.isUnproven(own) !== true;
    return this.#direct.some((own) => networkOf(own) === networkOf(address) && isSure(own));
  }

  /** Stops reporting address changes, because the node is closing. */
  leave(): void {
    this.#isSettled = false;
  }

  async close(): Promise<void> {
    await this.#portMappings?.close();
  }

  #directNow(): readonly string[] {
    const { announce } = this.#config;
    // If the user gave addresses in the option `announce`, such as a public name, wildcard listeners are not expanded,
    // so that the node does not reveal its LAN addresses.
    const own = announce.length === 0 ? this.#listening.flatMap(this.#expand) : this.#listening;
    return [...announce, ...(this.#portMappings?.addresses ?? []), ...own];
  }

  #mayBeFirewalled(address: string): boolean {
    return mayBeFirewalled(address, [...this.#config.announce, ...this.#listening]);
  }
}
