/** The causes of the events `evicted` and `missed` that outboxes report. */
import type { AgentEvent } from '../../base/agent.ts';
import type { LossCode, LossDetails } from '../../base/loss-events.ts';

const EVICTED = {
  outboxes: 'this device knows more outboxes than it can read',
  'stranger-secrets': "too many strangers have introduced themselves, so a friend's new device may miss messages",
  'backup-records': 'the outbox has no room for the keys of further items and replies, so save a new backup',
  notifications: 'too many messages wait for a relay, so the oldest will cause no notification',
  'muted-devices': 'too many devices are blocked or unheard, so some can still cause a notification',
};

const MISSED = {
  overtaken: 'later ones have stopped waiting for them, and they may still arrive',
  'left-outbox': 'its outbox no longer has them',
  'not-at-relay': 'the relay does not have them',
  'device-removed': 'their device was removed before they were read',
  unblocked: 'an unblock has skipped them at the relay, and some may be from before or after the block',
};

export type EvictedCode = keyof typeof EVICTED;
export type MissedCode = keyof typeof MISSED;

export function evictedEvent(value: EvictedCode, details?: LossDetails): AgentEvent {
  return { name: 'evicted', value: value satisfies LossCode, reason: EVICTED[value], ...details };
}

export function missedEvent(value: MissedCode, details?: LossDetails): AgentEvent {
  return { name: 'missed', value: value satisfies LossCode, reason: MISSED[value], ...details };
}
