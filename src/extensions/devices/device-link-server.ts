/**
 * The existing device's side of device linking: makes invite links, and asks the user about each device that presents
 * one (docs/protocol/devices.md, "Linking a device"). Links are held only in memory, so nobody can find one on disk
 * later.
 */
import { primitives } from '../../base/crypto/index.ts';
import type { Clock } from '../../base/clock.ts';
import { readHex, type PeerId } from '../../base/ids.ts';
import type { Invites } from '../../pals/invites.ts';
import { TOKEN_BYTES } from '../../pals/messages.ts';
import { LINK_MS, type DeviceLinkAnswer, type DeviceLinkRequest } from './device-linking-agent.ts';
import type { Me, Newcomer } from './me-types.ts';

export interface DeviceLinkServerPort {
  readonly clock: Clock;
  readonly invites: Invites;
  /**
   * Admits the device to the device group.
   * @returns the data for the new device: the group's credentials, and the user's settings
   */
  admit(device: PeerId): Promise<unknown>;
  answer(path: string, answer: DeviceLinkAnswer): void;
}

interface Link {
  readonly confirm: Parameters<Me['link']>[0]['confirm'];
  readonly expiresMs: number;
  /** The devices that have presented this link, each with the latest answer to it. */
  readonly requests: Map<PeerId, DeviceLinkAnswer>;
  /** Serialises the confirmations, so that the user is asked about one device at a time. */
  queue: Promise<void>;
}

/** The most links at once, and the most devices that may present one link: more means that it leaked (our choice). */
const MAX_LINKS = 16;
const MAX_REQUESTS = 8;

export class DeviceLinkServer {
  readonly #port: DeviceLinkServerPort;
  /** The device invite links that this device has made, by token in hex. */
  readonly #links = new Map<string, Link>();

  constructor(port: DeviceLinkServerPort) {
    this.#port = port;
    port.invites.revokeDeviceLink = (token) => void this.#links.delete(readHex(token, 0, TOKEN_BYTES));
  }

  async open(confirm: Link['confirm']): Promise<string> {
    const { clock, invites } = this.#port;
    const token = primitives().randomBytes(TOKEN_BYTES);
    const expiresMs = clock.now() + LINK_MS;
    const link = await invites.write({ token, expiresMs, for: 'device' });
    const [oldest] = this.#links.keys();
    if (this.#links.size >= MAX_LINKS) this.#links.delete(oldest!);
    this.#links.set(readHex(token, 0, TOKEN_BYTES), {
      confirm,
      expiresMs,
      requests: new Map(),
      queue: Promise.resolve(),
    });
    return link;
  }

  onRequest(request: DeviceLinkRequest): DeviceLinkAnswer | undefined {
    const link = this.#links.get(request.token);
    if (link === undefined) return undefined;
    const { requests, expiresMs } = link;
    // A new device that lost its connection repeats its request to be linked, and gets the same answer.
    const before = requests.get(request.device);
    if (before !== undefined) return before;
    if (requests.size >= MAX_REQUESTS || isUsed(link) || expiresMs <= this.#port.clock.now()) return undefined;
    const answer = { type: 'code', code: newCode() } as const;
    requests.set(request.device, answer);
    link.queue = link.queue.then(() => this.#ask(link, request, answer.code));
    return answer;
  }

  async #ask(link: Link, { token, path, device, name }: DeviceLinkRequest, code: string): Promise<void> {
    let answer: DeviceLinkAnswer = { type: 'no' };
    try {
      const isOpen = (): boolean => this.#links.has(token) && !isUsed(link);
      const isOurs = isOpen() && (await link.confirm({ name, code } satisfies Newcomer));
      if (isOurs === true && isOpen()) answer = { type: 'welcome', welcome: await this.#port.admit(device) };
    } catch {
      // A failure, in the app's `confirm` or in the admission, counts as a refusal.
    }
    link.requests.set(device, answer);
    this.#port.answer(path, answer);
  }
}

function isUsed({ requests }: Link): boolean {
  return [...requests.values()].some(({ type }) => type === 'welcome');
}

/** A six-digit confirmation code. It is drawn after the request, so nobody can choose a key that matches it. */
function newCode(): string {
  const [a = 0, b = 0, c = 0, d = 0] = primitives().randomBytes(4);
  const digits = String((a * 2 ** 24 + b * 2 ** 16 + c * 2 ** 8 + d) % 1_000_000).padStart(6, '0');
  return `${digits.slice(0, 3)} ${digits.slice(3)}`;
}
