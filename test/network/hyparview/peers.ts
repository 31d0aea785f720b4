/** Peers with numbers for ids, and a core on a test bench. */
import type { PeerId } from '../../../src/base/ids.ts';
import { DEFAULT_OVERLAY_CONFIG, type OverlayConfig } from '../../../src/network/hyparview/config.ts';
import { HyParView } from '../../../src/network/hyparview/hyparview.ts';
import {
  PARTING_NONCE,
  type OverlayContact,
  type OverlayEffect,
  type OverlayEvent,
  type OverlayInput,
  type OverlayMessage,
  type OverlayRole,
} from '../../../src/network/hyparview/messages.ts';
import { seededRandom } from '../../../src/base/random.ts';

export function peerOf(number: number): PeerId {
  return number.toString(16).padStart(64, '0') as PeerId;
}

export function contactOf(number: number): OverlayContact {
  return { peer: peerOf(number), record: Uint8Array.of(number) };
}

export const ME: PeerId = peerOf(0);
export const MY_RECORD: Uint8Array = Uint8Array.of(0);

/** A core whose clock the test sets. */
export class Bench {
  readonly core: HyParView;
  readonly config: OverlayConfig;
  nowMs = 1_000_000;

  constructor(given: Partial<OverlayConfig> = {}, role: OverlayRole = 'member', seed = 1) {
    this.config = { ...DEFAULT_OVERLAY_CONFIG, ...given };
    this.core = new HyParView(ME, this.config, seededRandom(seed));
    this.step({ type: 'Started', role, record: MY_RECORD });
  }

  step(input: OverlayInput): readonly OverlayEffect[] {
    return this.core.step(input, this.nowMs);
  }

  hear(from: number, message: OverlayMessage): readonly OverlayEffect[] {
    return this.step({ type: 'MessageReceived', from: peerOf(from), message });
  }

  /** Makes neighbours of these, with their number as generation. */
  befriend(...numbers: number[]): this {
    for (const number of numbers) this.hear(number, neighbor(number, { priority: 'low' }));
    return this;
  }

  /**
   * Puts these into the passive view. The first neighbour names them: in parting contacts if it is the only one,
   * otherwise in ForwardJoins.
   */
  know(...numbers: number[]): this {
    const [from, ...others] = this.core.activeView as [PeerId, ...PeerId[]];
    const messages: OverlayMessage[] =
      others.length === 0
        ? [{ type: 'ShuffleReply', origin: ME, nonce: PARTING_NONCE, contacts: numbers.map(contactOf) }]
        : numbers.map((number) => ({
            type: 'ForwardJoin',
            joiner: contactOf(number),
            ttlHops: this.config.passiveWalkHops,
          }));
    for (const message of messages) this.step({ type: 'MessageReceived', from, message });
    return this;
  }

  get passive(): PeerId[] {
    return this.core.passiveView.map(({ peer }) => peer);
  }
}

export function neighbor(
  number: number,
  {
    priority = 'low',
    generation = number,
    leaf = false,
  }: { priority?: 'low' | 'high' | 'probe'; generation?: number; leaf?: boolean } = {},
): OverlayMessage {
  return { type: 'Neighbor', generation, priority, leaf, record: Uint8Array.of(number) };
}

export function join(
  number: number,
  { leaf = false, generation = number }: { leaf?: boolean; generation?: number } = {},
): OverlayMessage {
  return { type: 'Join', generation, leaf, record: Uint8Array.of(number) };
}

/** Messages of one type that were sent, over an open link or a new one. */
export function sent<Type extends OverlayMessage['type']>(
  effects: readonly OverlayEffect[],
  type: Type,
): { to: PeerId; message: Extract<OverlayMessage, { type: Type }> }[] {
  return effects.flatMap((effect) => {
    if (effect.type === 'Send' && effect.message.type === type)
      return [{ to: effect.to, message: effect.message as Extract<OverlayMessage, { type: Type }> }];
    if (effect.type === 'Connect' && effect.message.type === type)
      return [{ to: effect.to.peer, message: effect.message as Extract<OverlayMessage, { type: Type }> }];
    return [];
  });
}

export function events<Type extends OverlayEvent['type']>(
  effects: readonly OverlayEffect[],
  type: Type,
): Extract<OverlayEvent, { type: Type }>[] {
  return effects.flatMap((effect) =>
    effect.type === 'Emit' && effect.event.type === type ? [effect.event as Extract<OverlayEvent, { type: Type }>] : [],
  );
}

/** Effects as short texts: `Send Disconnect`, `Close`, `NeighborDown lost` … */
export function brief(effects: readonly OverlayEffect[]): string[] {
  return effects.map((effect) => {
    if (effect.type === 'Emit')
      return 'reason' in effect.event ? `${effect.event.type} ${effect.event.reason}` : effect.event.type;
    if (effect.type === 'SetTimer') return `SetTimer ${effect.timer}`;
    return effect.type === 'Close' ? 'Close' : `${effect.type} ${effect.message.type}`;
  });
}
