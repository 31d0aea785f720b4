/** A row of the details panel: why some peers have not received a message, with a button for the remedy. */
import type { VNode } from 'preact';
import type { DeliveryReason } from './undelivered-message-explanations.ts';
import { attempt, nameOf } from '../ui-state.ts';
import { list } from '../text-formatting.ts';

export function UndeliveredRow({
  reason,
  peers,
}: {
  readonly reason: DeliveryReason;
  readonly peers: readonly string[];
}): VNode {
  const [first = ''] = peers;
  return (
    <li class={reason.isWaiting === true ? 'wait' : reason.remedy === undefined ? 'plain' : 'no'}>
      <span>
        {list(peers)} {peers.length === 1 ? reason.one : reason.several}
      </span>
      {reason.remedy === 'add' && peers.length === 1 && (
        <button class="text" onClick={() => void attempt({ do: 'meet', peer: first })}>
          Let {nameOf(first)} hear you
        </button>
      )}
      {reason.remedy === 'speak' && (
        <button class="text" onClick={() => void attempt({ do: 'config', change: { hops: 1 } })}>
          Tell your friends
        </button>
      )}
    </li>
  );
}
