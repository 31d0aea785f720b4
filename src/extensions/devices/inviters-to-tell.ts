/**
 * Dials those who invited the user to groups in which only a lost device is left. They may remove it, and no friendship
 * or shared group would bring them the device list. I/O adapter.
 */
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import { backoff } from '../../base/util/backoff.ts';
import type { PeerContact } from '../groups/invites/group-registry-agent.ts';
import type { DeviceMap } from './device-map.ts';

/** The prefix under which this device saves each such inviter's addresses, until it has taken the list. */
const TO_TELL = 'to-tell/';
/** The back-off of the dials, in ms (our choice). */
const [FIRST_PAUSE_MS, MAX_PAUSE_MS] = [5_000, 3_600_000];

export interface InvitersPort {
  readonly clock: Clock;
  connect(addresses: readonly string[], peer: PeerId): Promise<void>;
}

export class InvitersToTell {
  readonly #port: InvitersPort;
  readonly #map: DeviceMap;
  readonly #tell: (peer: PeerId) => void;
  #cancel: (() => void) | undefined;

  /** @param tell sends the list to a linked peer */
  constructor(port: InvitersPort, map: DeviceMap, tell: (peer: PeerId) => void) {
    [this.#port, this.#map, this.#tell] = [port, map, tell];
    this.#dialSoon(0);
  }

  has(peer: PeerId): boolean {
    return this.#map.agreed(TO_TELL).has(peer);
  }

  async add(inviters: readonly PeerContact[]): Promise<void> {
    await this.#map.write({}, Object.fromEntries(inviters.map(({ id, addresses }) => [TO_TELL + id, addresses])));
    this.#dialSoon(0);
  }

  told(peer: PeerId): void {
    // After a failure, the inviter gets the list once more.
    if (this.has(peer)) this.#map.write({}, { [TO_TELL + peer]: undefined }).catch(() => undefined);
  }

  close(): void {
    this.#cancel?.();
  }

  #dialSoon(tries: number): void {
    this.#cancel?.();
    if (this.#map.agreed(TO_TELL).size === 0) return;
    this.#cancel = this.#port.clock.after(tries === 0 ? 0 : backoff(FIRST_PAUSE_MS, tries - 1, MAX_PAUSE_MS), () => {
      for (const [id, addresses] of this.#map.agreed<readonly string[]>(TO_TELL))
        this.#port.connect(addresses, id as PeerId).then(
          () => this.#tell(id as PeerId),
          () => undefined,
        );
      this.#dialSoon(tries + 1);
    });
  }
}
