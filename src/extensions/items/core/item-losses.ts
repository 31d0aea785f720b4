/** The causes of the events `evicted` and `missed` that only items and replies have. */
import type { AgentEvent } from '../../../base/agent.ts';
import type { LossCode, LossDetails } from '../../../base/loss-events.ts';

const EVICTED = {
  'item-quota': 'the items take more than limits.maxSavedBytes',
  tombstones: 'one friend has brought too many tombstones, so an ended item can return',
  signers: 'too many devices have signed one item, so a block of this one would not hide it',
  'former-strangers': 'too many strangers have subscribed, so this one learns of withdrawals only if it returns',
  'unconfirmed-clock': 'too many records have expired by a clock that is unconfirmed, or was ahead',
  'hidden-replies': 'one friend has brought too many replies that the app does not list',
  'reply-routes': 'too many replies have come through one friend, so the oldest have lost their routes',
  'expired-replies': 'the replies about expired items take too much room to wait for a renewal',
  'replies-for-new-device': "these replies were not kept for a friend's new device",
  'replies-of-lost-device': 'this device cannot repeat these replies of a lost one, and they may not have arrived',
};

const MISSED = {
  'reply-room': 'a reply has found no room. Remove some of the replies that came the same way',
  'reply-key': 'a reply waits for a key or a way that the backup lacks',
};

export type EvictedCode = keyof typeof EVICTED;
type MissedCode = keyof typeof MISSED;

export function evictedEvent(value: EvictedCode, details?: LossDetails): AgentEvent {
  return { name: 'evicted', value: value satisfies LossCode, reason: EVICTED[value], ...details };
}

export function missedEvent(value: MissedCode, details?: LossDetails): AgentEvent {
  return { name: 'missed', value: value satisfies LossCode, reason: MISSED[value], ...details };
}
