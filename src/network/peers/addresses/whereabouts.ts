/** Where others can dial this node without a carrier. Shell: it listens, and asks the home router for a port. */
import { isCodeLocal } from '#platform';
import { lazily } from '../../../base/util/lazy-import.ts';
import type { Store } from '../../../store/store.ts';
import { isDialable, parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import { isUnsure, localAddresses, withoutTwins } from './local-addresses.ts';
import { reachOf } from './reach.ts';
import type { Reach } from './reach.ts';
import type { RouterPorts } from './router-ports.ts';

const load = /* @__PURE__ */ lazily(() => import('./listening-code.ts'));

export interface WhereaboutsConfig {
  readonly listen: readonly string[];
  /** Whether to listen on a port of our own choice. */
  readonly listensByDefault: boolean;
  readonly announce: readonly string[];
  /** Whether to ask the home router for a port. */
  readonly asksRouter: boolean;
}

export class Whereabouts {
  readonly #config: WhereaboutsConfig;
  readonly #changed: () => void;
  readonly #listening: string[] = [];
  /** Set if the node listens. */
  #routerPorts: RouterPorts | undefined;
  #direct: readonly string[] = [];
  #isSettled = false;

  /** @param changed called when others can dial us elsewhere, after {@link settle} */
  constructor(config: WhereaboutsConfig, changed: () => void) {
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
    const { listenAt, listenOnOwnPort, RouterPorts } = await load();
    this.#routerPorts = new RouterPorts();
    const listening = this.#listening;
    if (listensByDefault) listening.push(...(await listenOnOwnPort(links, store)));
    for (const address of withoutTwins(listen)) {
      const place = listening.length;
      const moved = (now: string): void => {
        listening[place] = now;
        this.review();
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
    if (this.#config.asksRouter) this.#routerPorts?.open(this.#listening, (isNews) => this.review(isNews));
  }

  /** Looks whether we are elsewhere. @param isNews whether our user should know in any case */
  review(isNews: boolean = false): void {
    const direct = this.#directNow();
    if (!this.#isSettled || (!isNews && direct.join() === this.#direct.join())) return;
    this.#direct = direct;
    this.#changed();
  }

  /** Somebody dialled us directly. */
  cameIn(host: string): void {
    this.#routerPorts?.cameIn(host);
  }

  /** @param all our addresses, with those at carriers */
  reachAt(all: readonly string[]): Reach {
    const sure = all.filter((address) => !this.#isUnsure(address));
    return reachOf(sure, all, this.#listening.length > 0 ? this.#routerPorts!.answer : 'not-listening');
  }

  /** Whether everybody who can dial that address can dial us, too, so that we need no carrier there. */
  covers(address: string): boolean {
    const networkOf = (each: string): string | undefined => privateNetworkOf(parseAddress(each).host);
    const isSure = (own: string): boolean =>
      isDialable(parseAddress(own)) && !this.#isUnsure(own) && this.#routerPorts?.isUnproven(own) !== true;
    return this.#direct.some((own) => networkOf(own) === networkOf(address) && isSure(own));
  }

  /** Tells nobody of changes any more. */
  leave(): void {
    this.#isSettled = false;
  }

  async close(): Promise<void> {
    await this.#routerPorts?.close();
  }

  #directNow(): readonly string[] {
    const { announce } = this.#config;
    // A server with a public name need not tell the world what it is called at home.
    const own = announce.length === 0 ? this.#listening.flatMap(localAddresses) : this.#listening;
    return [...announce, ...(this.#routerPorts?.addresses ?? []), ...own];
  }

  #isUnsure(address: string): boolean {
    return isUnsure(address, [...this.#config.announce, ...this.#listening]);
  }
}
