/**
 * The nodes that the user has named in `bootstrap`, of `createNode` or of a topic. A name also names the private
 * address to which it has led. That address is saved, since a name such as a container's ends with its node, and a node
 * that restarts meanwhile must still dial the other members there.
 */
import * as z from 'zod/mini';
import type { HearsayError } from '../../../base/errors.ts';
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { decodePayload, encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { Store } from '../../../store/store.ts';
import { parseAddress, privateNetworkOf } from '../../../transport/address/address.ts';

const HOSTS_KEY = 'bootstrap-hosts';
/** The most names whose private address is saved (our choice: more than anybody configures). */
const MAX_SAVED_HOSTS = 64;
const saved = z.array(z.tuple([z.string(), z.string()]));

interface NamedNode {
  /** The number of options and topics that name it. */
  holders: number;
  /** Whether its last dial or link ended in a refusal. */
  isRefusing: boolean;
  /** The error of its last dial, until one succeeds. */
  error?: HearsayError | undefined;
}

export class BootstrapNodes {
  readonly #store: Pick<Store, 'readMeta' | 'writeMeta'>;
  readonly #trust: (host: string) => void;
  /** By URL. */
  readonly #nodes = new Map<string, NamedNode>();
  /** The private IP address to which each URL with a name has last led. */
  #hosts = new Map<string, string>();

  /** @param trust permits dials of strangers in this host's network */
  constructor(store: Pick<Store, 'readMeta' | 'writeMeta'>, trust: (host: string) => void) {
    this.#store = store;
    this.#trust = trust;
  }

  get urls(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  get isAnyRefusing(): boolean {
    return [...this.#nodes.values()].some(({ isRefusing }) => isRefusing);
  }

  /** Whether the user has named nodes, and each has failed at its last dial, or has turned this node away. */
  get haveAllFailed(): boolean {
    const nodes = [...this.#nodes.values()];
    return nodes.length > 0 && nodes.every(({ error, isRefusing }) => error !== undefined || isRefusing);
  }

  get(url: string): Readonly<NamedNode> | undefined {
    return this.#nodes.get(url);
  }

  /** An unreadable record permits nothing, and the next link replaces it. */
  async load(): Promise<void> {
    const decoded = decodePayload((await this.#store.readMeta(HOSTS_KEY)) ?? new Uint8Array());
    this.#hosts = new Map(saved.safeParse(decoded.ok ? decoded.value : undefined).data);
    for (const url of this.#nodes.keys()) this.#trustSaved(url);
  }

  /** @returns a function that takes the address off the list again, unless something else names it. Call it once */
  add(address: string): () => void {
    const { url, host } = parseAddress(address);
    const node = this.#nodes.get(url) ?? { holders: 0, isRefusing: false };
    node.holders += 1;
    this.#nodes.set(url, node);
    this.#trust(host);
    this.#trustSaved(url);
    return () => {
      node.holders -= 1;
      if (node.holders === 0 && this.#nodes.get(url) === node) this.#nodes.delete(url);
    };
  }

  /** A dial of any URL has reached a node at the IP address `host`. */
  reached(url: string, host: string): void {
    if (!this.#nodes.has(url) || host === parseAddress(url).host) return;
    this.#trust(host);
    const kept = privateNetworkOf(host) === undefined ? undefined : host;
    if (this.#hosts.get(url) === kept) return;
    this.#hosts.delete(url);
    if (kept !== undefined) this.#hosts.set(url, kept);
    keepNewest(this.#hosts, MAX_SAVED_HOSTS);
    this.#store.writeMeta(HOSTS_KEY, encodePayload([...this.#hosts]));
  }

  /** A dial of any address has succeeded, or has failed with `error`. */
  dialled(address: string, error?: HearsayError): void {
    const node = this.#nodes.get(parseAddress(address).url);
    if (node === undefined) return;
    node.error = error;
    if (error !== undefined) node.isRefusing = error.code === 'HEARSAY_REFUSED';
  }

  /** The link at any address has ended. */
  ended(address: string, isRefusal: boolean): void {
    const node = this.#nodes.get(parseAddress(address).url);
    if (node !== undefined) node.isRefusing = isRefusal;
  }

  #trustSaved(url: string): void {
    const host = this.#hosts.get(url);
    if (host !== undefined) this.#trust(host);
  }
}
