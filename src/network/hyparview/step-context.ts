/** The time and the collected effects of the current `HyParView.step`, shared by all parts of the core. Sans-I/O. */
import type { PeerId } from '../../base/ids.ts';
import type { IgnoredReason, OverlayEffect, OverlayEvent, OverlayMessage } from './messages.ts';

export class StepContext {
  nowMs = 0;
  #effects: OverlayEffect[] = [];

  begin(nowMs: number): void {
    this.nowMs = nowMs;
    this.#effects = [];
  }

  get effects(): readonly OverlayEffect[] {
    return this.#effects;
  }

  perform(effect: OverlayEffect): void {
    this.#effects.push(effect);
  }

  send(to: PeerId, message: OverlayMessage): void {
    this.#effects.push({ type: 'Send', to, message });
  }

  emit(event: OverlayEvent): void {
    this.#effects.push({ type: 'Emit', event });
  }

  ignore(peer: PeerId, message: OverlayMessage['type'], reason: IgnoredReason): void {
    this.emit({ type: 'Ignored', peer, message, reason });
  }
}
