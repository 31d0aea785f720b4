/** Remembers why the nodes of `bootstrap` could not be dialled, so that an invite's error can name its cause. */
import { pageHost } from '#platform';
import { HearsayError, type ErrorCode } from '../../../base/errors.ts';
import { parseAddress } from '../../../transport/address/address.ts';

/** How long a page waits for a relay's health check (our choice). */
const PROBE_MS = 3_000;

export class BootstrapFailures {
  /** The error of each address's last dial, or `undefined`. */
  readonly #errors: Map<string, HearsayError | undefined>;

  constructor(bootstrap: readonly string[]) {
    this.#errors = new Map(bootstrap.map((address) => [parseAddress(address).url, undefined]));
  }

  /** Whether a further dial might succeed. Mixed content never does. */
  get hasHope(): boolean {
    return [...this.#errors.values()].some((error) => error?.code !== 'HEARSAY_NOT_SUPPORTED');
  }

  dialled(address: string, error?: HearsayError): void {
    const { url } = parseAddress(address);
    if (this.#errors.has(url)) this.#errors.set(url, error);
  }

  /** Says why no node of `bootstrap` gives this one an address. `undefined` if there is none. */
  async explainNoAddress(): Promise<HearsayError | undefined> {
    if (this.#errors.size === 0) return undefined;
    const noReservation = (url: string): string =>
      `The node at ${url} does not relay for this one. It is full, or relays only for its friends: \`hearsay relay\` serves anybody.`;
    const reasons = [...this.#errors].map(async ([url, error]) =>
      error === undefined ? noReservation(url) : (await diagnose(url, error)).message,
    );
    const cause = [...this.#errors.values()].find((error) => error !== undefined);
    const message = `Others cannot dial this node, so nobody could redeem the invite. ${(await Promise.all(reasons)).join(' ')}`;
    return new HearsayError('HEARSAY_NO_ADDRESS', { field: 'addresses', message, value: [], cause });
  }

  /** Blames the relay if all of a peer's addresses are at nodes of `bootstrap` that this one cannot dial. */
  async explainNoAnswer(addresses: readonly string[]): Promise<HearsayError | undefined> {
    const failed = addresses.map((address) =>
      [...this.#errors].find(([url, error]) => error !== undefined && address.startsWith(`${url}/to/`)),
    );
    return failed.length === 0 || failed.includes(undefined) ? undefined : diagnose(failed[0]![0], failed[0]![1]!);
  }
}

async function diagnose(url: string, cause: HearsayError): Promise<HearsayError> {
  const error = (code: ErrorCode, message: string): HearsayError =>
    new HearsayError(code, { field: 'relay', message, value: url, cause });
  if (cause.code !== 'HEARSAY_UNREACHABLE') return error(cause.code, `The relay at ${url} failed: ${cause.message}`);
  const silent = `The relay at ${url} does not answer. Check that it runs`;
  if (pageHost() === undefined || !url.startsWith('ws')) return error(cause.code, `${silent}, and its address.`);
  const { origin } = (globalThis as unknown as { readonly location: { readonly origin: string } }).location;
  const health = await healthOf(url);
  if (health === 'foreign-page')
    return error('HEARSAY_REFUSED', `The relay at ${url} refuses this page. Start it with \`--origin ${origin}\`.`);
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
