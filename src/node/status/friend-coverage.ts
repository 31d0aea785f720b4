/** Tells the user of the friends whom messages do not reach while they are offline. */
import type { PeerId } from '../../base/ids.ts';
import { MAX_FRIEND_DEVICES } from '../../base/limits.ts';
import type { PalsEvent } from '../../pals/core/types.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import type { CoreStatus } from '../api/status-types.ts';
import type { CorePort, ExtensionsPart } from '../root/extensions-part.ts';
import type { GossipStatus } from './status-stream.ts';

type FriendCoveragePort = Pick<CorePort, 'events' | 'host'>;
type Devices = Pick<ExtensionsPart, 'gestures' | 'isOurs' | 'isOursInGroup' | 'backups' | 'personOf' | 'isCutOff'>;

const WARNED_DEVICES = 0.8 * MAX_FRIEND_DEVICES;

export class FriendCoverage {
  readonly #port: FriendCoveragePort;
  readonly #devices: Devices;
  readonly #targets = new Set<PeerId>();

  constructor(port: FriendCoveragePort, devices: Devices) {
    this.#devices = devices;
    this.#port = port;
  }

  palChanged({ type, peer }: PalsEvent): void {
    const targets = this.#targets;
    // A review begins the backlogs that had no room.
    if (type === 'part' && targets.delete(peer) && targets.size === MAX_FRIEND_DEVICES) this.#port.host.trustChanged();
    if (type !== 'meet' || targets.has(peer)) return;
    const devices = targets.add(peer).size;
    if (devices === WARNED_DEVICES || devices === MAX_FRIEND_DEVICES + 1)
      this.#port.events.emit({ type: 'many-friends', devices, limit: MAX_FRIEND_DEVICES });
  }

  flagsOf(app: string): Omit<GossipStatus, keyof CoreStatus> {
    const { gestures, backups } = this.#devices;
    const leftOut = this.#leftOutBy(app);
    const doubtful = backups?.restore() === undefined ? gestures?.unconvinced : gestures?.unheard;
    const unaware = gestures && this.#port.host.agent(app)?.rumors?.progress.unaware;
    const unanswered = [...leftOut, ...(doubtful ?? []), ...(unaware ?? [])];
    const unansweredBy = [...new Set(unanswered.map((device) => this.#devices.personOf(device) ?? device))];
    const reachesNobody =
      leftOut.length > 0 &&
      leftOut.length >=
        [...this.#targets].filter((pal) => !this.#devices.isOurs(pal) && !this.#devices.isOursInGroup(pal)).length;
    return {
      ...(this.#targets.size > MAX_FRIEND_DEVICES && { needsMeeting: true }),
      ...(unanswered.length > 0 && { unanswered: unanswered.length, unansweredBy }),
      ...(this.#devices.isCutOff && { isRemoved: true }),
      ...(reachesNobody && { isSyncing: true }),
    };
  }

  /** Only an outbox promises to reach friends who are offline. */
  #leftOutBy(app: string): readonly PeerId[] {
    const agent = this.#port.host.agent(app);
    const isAffected =
      agent?.rumors?.outbox !== undefined && (agent.config as GossipConfig | undefined)?.tell === 'mutuals';
    return isAffected ? (this.#devices.gestures?.unanswered ?? []) : [];
  }
}
