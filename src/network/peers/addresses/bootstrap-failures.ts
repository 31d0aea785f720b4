/** Diagnoses the failed dials of the nodes in `createNode`'s `bootstrap`, so that an invite's error names its cause. */
import { pageHost } from '#platform';
import { HearsayError, type ErrorCode } from '../../../base/errors.ts';
import { parseAddress } from '../../../transport/address/address.ts';
import { isRelayAddress } from '../../../transport/address/url-paths.ts';
import { unreachable } from '../../../transport/transport.ts';
import type { BootstrapNodes } from './bootstrap-nodes.ts';

/** How long a page waits for a relay's health check (our choice). */
const PROBE_MS = 3_000;

interface PageGlobals {
  readonly location: { readonly origin: string };
  readonly navigator: { readonly onLine: boolean };
}

export class BootstrapFailures {
  readonly #urls: readonly string[];
  readonly #nodes: BootstrapNodes;
  readonly #redial: (url: string) => Promise<boolean>;

  /** @param redial dials a node of `bootstrap` now, and resolves with whether it answered */
  constructor(bootstrap: readonly string[], nodes: BootstrapNodes, redial: (address: string) => Promise<boolean>) {
    this.#redial = (url) => redial(bootstrap.find((address) => parseAddress(address).url === url) ?? url);
    this.#urls = bootstrap.map((address) => parseAddress(address).url);
    this.#nodes = nodes;
  }

  /** The error of each URL's last dial, or `undefined`. */
  get #errors(): ReadonlyMap<string, HearsayError | undefined> {
    return new Map(this.#urls.map((url) => [url, this.#nodes.get(url)?.error]));
  }

  /** Whether a further dial might succeed. Mixed content never does. */
  get hasHope(): boolean {
    return [...this.#errors.values()].some((error) => error?.code !== 'HEARSAY_NOT_SUPPORTED');
  }

  /** The URLs whose last dial failed. */
  get failed(): readonly string[] {
    return this.#urls.filter((url) => !this.isWorking(url));
  }

  /** Whether this is the URL of a node of `bootstrap` whose last dial, if any, succeeded. */
  isWorking(url: string): boolean {
    return this.#urls.includes(url) && this.#nodes.get(url)?.error === undefined;
  }

  /** Resolves once there is a link to this node of `bootstrap`. Rejects with the reason why there is none. */
  async reach(address: string): Promise<void> {
    const { url } = parseAddress(address);
    if (await this.#redial(url)) return;
    const error = await diagnose(url, this.#errors.get(url) ?? unreachable(url), this.#redial);
    if (error !== undefined) throw error;
  }

  /** Says why no node of `bootstrap` gives this one an address. `undefined` if there is none. */
  async explainNoAddress(): Promise<HearsayError | undefined> {
    if (this.#errors.size === 0) return undefined;
    const noReservation = (url: string): string =>
      `The node at ${url} does not relay for this one. It is full, or relays only for its friends: \`hearsay relay\` serves anybody.`;
    const reasons = [...this.#errors].map(async ([url, error]) =>
      error === undefined
        ? noReservation(url)
        : ((await diagnose(url, error, this.#redial))?.message ?? `The relay at ${url} has just come back. Try again.`),
    );
    const cause = [...this.#errors.values()].find((error) => error !== undefined);
    const message = `Others cannot dial this node, so nobody could redeem the invite. ${(await Promise.all(reasons)).join(' ')}`;
    return new HearsayError('HEARSAY_NO_ADDRESS', { field: 'addresses', message, value: [], cause });
  }

  /**
   * Blames the relay if all of a peer's relay addresses are at nodes of `bootstrap` that this one cannot dial. Its
   * direct addresses prove nothing unless one has answered, since most are behind a router.
   * @param cause the error of the dial of all addresses
   */
  async explainNoAnswer(addresses: readonly string[], cause: unknown): Promise<HearsayError | undefined> {
    const isUnanswered = cause instanceof HearsayError && cause.code === 'HEARSAY_UNREACHABLE';
    const failed = (isUnanswered ? addresses.filter(isRelayAddress) : addresses).map((address) =>
      [...this.#errors].find(([url, error]) => error !== undefined && address.startsWith(`${url}/to/`)),
    );
    if (failed.length === 0 || failed.includes(undefined)) return undefined;
    return diagnose(failed[0]![0], failed[0]![1]!, this.#redial);
  }
}

/** @returns `undefined` if the relay answers again */
async function diagnose(
  url: string,
  cause: HearsayError,
  redial: (url: string) => Promise<boolean>,
): Promise<HearsayError | undefined> {
  const error = (code: ErrorCode, message: string): HearsayError =>
    new HearsayError(code, { field: 'relay', message, value: url, cause });
  if (cause.code !== 'HEARSAY_UNREACHABLE') return error(cause.code, `The relay at ${url} failed: ${cause.message}`);
  const silent = `The relay at ${url} does not answer. Check that it runs`;
  if (pageHost() === undefined || !url.startsWith('ws')) return error(cause.code, `${silent}, and its address.`);
  const {
    location: { origin },
    navigator,
  } = globalThis as unknown as PageGlobals;
  const health = await healthOf(url);
  if (health === 'foreign-page')
    return error('HEARSAY_REFUSED', `The relay at ${url} refuses this page. Start it with \`--origin ${origin}\`.`);
  if (health === undefined && !navigator.onLine)
    return error(cause.code, `The relay at ${url} does not answer. This device is offline: connect it, and try again.`);
  // The failed dial may be from an outage that is over.
  if (health === 'ok' && (await redial(url))) return undefined;
  return error(
    cause.code,
    health === 'ok'
      ? `The relay at ${url} runs, but no WebSocket reaches it. Let its proxy pass on the headers Upgrade and Connection.`
      : `${silent}${url.startsWith('wss') ? ' with a valid certificate' : ''}, and admits the origin ${origin}.`,
  );
}

/** A browser hides why a WebSocket failed, but lets a page read the health check of `hearsay relay`. */
async function healthOf(url: string): Promise<unknown> {
  try {
    const response = await fetch(`http${url.slice(2)}/health`, { signal: AbortSignal.timeout(PROBE_MS) });
    const { hearsay, status } = (await response.json()) as Readonly<Record<string, unknown>>;
    return hearsay === 'relay' ? status : undefined;
  } catch {
    return undefined;
  }
}
