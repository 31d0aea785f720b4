/** Where others can dial this node without a carrier. Shell: it listens, and asks the home router for a port. */
import { isCodeLocal } from '#platform';
import { lazily } from '../../../base/util/lazy-import.ts';
import type { Store } from '../../../store/store.ts';
import { isDialable, parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import { mayBeFirewalled, localAddresses, withoutRedundantIpv4 } from './local-addresses.ts';
import { reachOf } from './reachability.ts';
import type { Reach } from './reachability.ts';
import type { PortMappings } from './port-mappings.ts';

const load = /* @__PURE__ */ lazily(() => import('./listening-chunk.ts'));

export interface DirectAddressesConfig {
  readonly listen: readonly string[];
  /** Whether to listen on a port of our own choice. */
  readonly listensByDefault: boolean;
  readonly announce: readonly string[];
  /** Whether to ask the home router for a port. */
  readonly asksRouter: boolean;
}

export class DirectAddresses {
  readonly #config: DirectAddressesConfig;
  readonly #changed: () => void;
  readonly #listening: string[] = [];
  /** Set if the node listens. */
  #portMappings: PortMappings | undefined;
  #direct: readonly string[] = [];
  #isSettled = false;

  /** @param changed called when others can dial us elsewhere, after {@link settle} */
  constructor(config: DirectAddressesConfig, changed: () => void) {
    this.#config = config;
    this.#changed = changed;
  }

  /** Where others can dial us, best first. */
  get direct(): readonly string[] {
    return this.#direct;
  }

  get listening(): readonly string[] {
    return this.#listening;
  }

  /** @throws HearsayError `HEARSAY_PORT_IN_USE`, `HEARSAY_LISTEN_FAILED` */
  async listen(links: Pick<AnyLinks, 'listen'>, store: Pick<Store, 'readMeta' | 'writeMeta'>): Promise<void> {
    const { listen, listensByDefault } = this.#config;
    // A page cannot listen for WebSockets, which is the default.
    if ((isCodeLocal && listensByDefault) || listen.length > 0) await this.#listen(links, store);
    this.#direct = this.#directNow();
  }

  async #listen(links: Pick<AnyLinks, 'listen'>, store: Pick<Store, 'readMeta' | 'writeMeta'>): Promise<void> {
    const { listen, listensByDefault } = this.#config;
    const { listenAt, listenOnPersistentPort, PortMappings } = await load();
    this.#portMappings = new PortMappings();
    const listening = this.#listening;
    if (listensByDefault) listening.push(...(await listenOnPersistentPort(links, store)));
    for (const address of withoutRedundantIpv4(listen)) {
      const place = listening.length;
      const moved = (now: string): void => {
        listening[place] = now;
        this.refresh();
      };
      // Pals may dial this one at once, and ask for doors.
      listening.push(
        await (listen.length === 1 ? listenAt(links, store, address, moved) : links.listen(address, moved)),
      );
    }
  }

  /** Others know where we are. From now on, they hear of changes. */
  settle(): void {
    this.#isSettled = true;
    if (this.#config.asksRouter) this.#portMappings?.open(this.#listening, (isNews) => this.refresh(isNews));
  }

  /** Looks whether we are elsewhere. @param isNews whether our user should know in any case */
  refresh(isNews: boolean = false): void {
    const direct = this.#directNow();
    if (!this.#isSettled || (!isNews && direct.join() === this.#direct.join())) return;
    this.#direct = direct;
    this.#changed();
  }

  /** Somebody dialled us directly. */
  inboundFrom(host: string): void {
    this.#portMappings?.inboundFrom(host);
  }

  /** @param all our addresses, with those at carriers */
  reachAt(all: readonly string[]): Reach {
    const sure = all.filter((address) => !this.#mayBeFirewalled(address));
    return reachOf(sure, all, this.#listening.length > 0 ? this.#portMappings!.answer : 'not-listening');
  }

  /** Whether everybody who can dial that address can dial us, too, so that we need no carrier there. */
  covers(address: string): boolean {
    const networkOf = (each: string): string | undefined => privateNetworkOf(parseAddress(each).host);
    const isSure = (own: string): boolean =>
      isDialable(parseAddress(own)) && !this.#mayBeFirewalled(own) && this.#portMappings?.isUnproven(own) !== true;
    return this.#direct.some((own) => networkOf(own) === networkOf(address) && isSure(own));
  }

  /** Tells nobody of changes any more. */
  leave(): void {
    this.#isSettled = false;
  }

  async close(): Promise<void> {
    await this.#portMappings?.close();
  }

  #directNow(): readonly string[] {
    const { announce } = this.#config;
    // A server with a public name need not tell the world what it is called at home.
    const own = announce.length === 0 ? this.#listening.flatMap(localAddresses) : this.#listening;
    return [...announce, ...(this.#portMappings?.addresses ?? []), ...own];
  }

  #mayBeFirewalled(address: string): boolean {
    return mayBeFirewalled(address, [...this.#config.announce, ...this.#listening]);
  }
}
