/** The event that a group's core is running: its time, and the effects that the core's parts have collected so far. */
import type { GroupUpdate } from './group-update-types.ts';
import type { EventOutcome } from './event-outcome.ts';

export class EffectCollector {
  /** The wall clock when the event began, in ms since 1970. */
  nowMs: number;
  /** Set by {@link begin}, and left in place until the next event begins. */
  outcome!: EventOutcome;

  constructor(nowMs: number) {
    this.nowMs = nowMs;
  }

  begin(nowMs: number): void {
    this.nowMs = nowMs;
    this.outcome = { refused: undefined, saves: [], updates: [], published: [], unicasts: [], keeperRequests: [] };
  }

  /** Writes a value in the event's commit. @param value `undefined` deletes the key */
  save(key: string, value: unknown): void {
    this.outcome.saves.push([key, value]);
  }

  /** Refuses the whole event. The first reason counts. */
  refuse(reason: string): void {
    this.outcome.refused ??= reason;
  }

  /** Queues an update for the group's handle, which gets it once the event is on disk. */
  notify(update: GroupUpdate): void {
    this.outcome.updates.push(update);
  }
}
