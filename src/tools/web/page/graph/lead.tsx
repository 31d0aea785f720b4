/** Above the picture: who hears you in the open conversation. */
import type { VNode } from 'preact';
import { othersIn, titleOf } from '../places.ts';
import { Rules } from '../panels/rules.tsx';
import { groups, place } from '../state.ts';
import { list } from '../words.ts';

export function Lead(): VNode {
  const others = othersIn(place.value);
  return (
    <div class="lead">
      <h1>{place.value === '' ? 'You tell your friends. They tell theirs.' : titleOf(place.value)}</h1>
      {place.value === '' ? (
        <Rules />
      ) : (
        <p class="rules">{others.length === 0 ? 'Nobody else is in yet.' : hearers(others)}</p>
      )}
    </div>
  );
}

function hearers(others: readonly string[]): string {
  const members = groups.value.find(({ name }) => name === place.value)?.people ?? [];
  const away = members.filter(({ me, online }) => !me && !online).map(({ id }) => id);
  const privacy = others.length === 1 ? 'Only the two of you can read this.' : 'Only members can read this.';
  if (away.length === 0) return privacy;
  return `${privacy} ${list(away)} ${away.length === 1 ? 'is away, and gets' : 'are away, and get'} it when back.`;
}
