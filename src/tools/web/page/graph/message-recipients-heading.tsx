/**
 * The heading above the drawing of the friend graph, which says who receives the user's messages in the open
 * conversation.
 */
import type { VNode } from 'preact';
import { othersIn, titleOf } from '../conversations.ts';
import { GossipSettings } from '../panels/gossip-settings.tsx';
import { groups, conversation } from '../ui-state.ts';
import { list } from '../text-formatting.ts';

export function Heading(): VNode {
  const others = othersIn(conversation.value);
  return (
    <div class="lead">
      <h1>{conversation.value === '' ? 'You tell your friends. They tell theirs.' : titleOf(conversation.value)}</h1>
      {conversation.value === '' ? (
        <GossipSettings />
      ) : (
        <p class="rules">{others.length === 0 ? 'Nobody else is in yet.' : audienceText(others)}</p>
      )}
    </div>
  );
}

function audienceText(others: readonly string[]): string {
  const members = groups.value.find(({ name }) => name === conversation.value)?.people ?? [];
  const away = members.filter(({ me, online }) => !me && !online).map(({ id }) => id);
  const privacy = others.length === 1 ? 'Only the two of you can read this.' : 'Only members can read this.';
  if (away.length === 0) return privacy;
  return `${privacy} ${list(away)} ${away.length === 1 ? 'is away, and gets' : 'are away, and get'} it when back.`;
}
