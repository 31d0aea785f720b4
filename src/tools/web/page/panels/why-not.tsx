/** A reason why somebody did not hear a message, with its remedy. */
import type { VNode } from 'preact';
import type { Reason } from './reasons.ts';
import { attempt, nameOf } from '../state.ts';
import { list } from '../words.ts';

export function WhyNot({ reason, peers }: { readonly reason: Reason; readonly peers: readonly string[] }): VNode {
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
