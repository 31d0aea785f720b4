/** The parts of the outbox that a registration for push uses, which loads on demand. Types only. */
import type { Trust } from '../../../base/agent.ts';
import type { Clock } from '../../../base/clock.ts';
import type { EvictedCode } from '../outbox-losses.ts';
import type { Whos } from '../../../wrapper/config.ts';
import type { Audiences } from '../apps/audiences.ts';
import type { KeeperLinks } from '../relays/keeper-links.ts';
import type { OutboxRecords } from '../saved/outbox-records.ts';

export interface PushPort {
  readonly clock: Clock;
  readonly trust: Trust;
  readonly audiences: Audiences;
  readonly records: OutboxRecords;
  readonly links: KeeperLinks;
  /** The `hear` of each running app. */
  hears(): readonly Whos[];
  evicted(code: EvictedCode): void;
  isReading(): boolean;
  follower?: {
    /** A link has changed, or reading has come to rest. */
    review(): void;
    trustChanged(): void;
    /** The node closes. Its links are still up. */
    leave(): void;
  };
}
