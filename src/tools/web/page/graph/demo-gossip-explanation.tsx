/**
 * The demo's explanation of how gossip carried the user's message to somebody who is not the user's friend, with
 * buttons to invite a real friend and to save a picture of the message's path.
 */
import type { VNode } from 'preact';
import type { MessageView } from '../../page-protocol.ts';
import { inviting } from '../panels/invite-dialog.tsx';
import { authorOf, pathTo } from './propagation-playback.ts';
import { savePicture } from './export-propagation-png.ts';
import { demoGraph, messages, nameOf, problem } from '../ui-state.ts';

/**
 * Explains, in the demo, by which path the user's previous message reached the stranger who answered it with `message`.
 * Renders nothing for any other message.
 */
export function DemoGossipExplanation({ message }: { readonly message: MessageView }): VNode | null {
  const speaker = authorOf(message.id);
  const asked = [...messages.value.values()].findLast(({ mine, at }) => mine && at <= message.at);
  if (asked === undefined || demoGraph.value?.people.some(({ id }) => id === speaker) !== true) return null;
  const way = pathTo(asked.id, speaker);
  if (way.length === 0) return null;
  const save = (): void => void savePicture(asked).catch(() => (problem.value = 'Your browser did not draw it.'));
  return (
    <div class="story">
      <p>
        <b>{nameOf(speaker)} has never met you.</b> It went through {way.slice(1, -1).map(nameOf).join(', then ')}, and
        back. No server took part.
      </p>
      <div>
        <button class="primary" onClick={() => (inviting.value = true)}>
          Now with a real friend
        </button>
        <button class="text" onClick={save}>
          Save it as a picture
        </button>
      </div>
    </div>
  );
}
