/** One person's circle and label in the drawing of the friend graph. */
import type { VNode } from 'preact';
import type { GraphLayout, Spot } from './layout.ts';
import { othersIn } from '../conversations.ts';
import { demoGraph, friendOf, groups, isUp, selectPerson, myId, nameOf, person, conversation } from '../ui-state.ts';
import { heat, times } from '../text-formatting.ts';

/** An avatar's radius in px, by distance from the user: the user, friends, friends of friends, and so on. */
const RADII = [34, 21, 15, 11, 9];
const INITIAL_PX = 14;
/** In the vertical layout, a status note beside the name needs more room than this. */
const NOTE_PX = 100;
const LETTER_PX = 8;
const MIN_LETTERS = 5;

export function radiusOf(ring: number, room: number): number {
  return Math.min(RADII[ring] ?? 8, ring === 0 ? Infinity : Math.max(6, room / 2.2));
}

/** Returns a person's state as a CSS class, and as a note for the label. */
function stateOf(id: string): readonly [state: string, note: string] {
  if (id === myId.value) return ['me', ''];
  const member = groups.value.find(({ name }) => name === conversation.value)?.people.find((one) => one.id === id);
  if (member !== undefined) return member.online ? ['up', ''] : ['away', ' is away'];
  const known = friendOf(id);
  if (known === undefined) return ['far', ''];
  if (known.relation === 'asks') return ['asks', ' wants to hear you'];
  return isUp(known) ? ['up', ''] : ['away', ' is away'];
}

/** Truncates a name so that labels do not overlap. @param room the width available for the label, in px */
function shortened(name: string, room: number): string {
  const letters = [...name];
  const most = Math.max(MIN_LETTERS, Math.floor(room / LETTER_PX));
  return letters.length <= most ? name : `${letters.slice(0, most - 1).join('')}…`;
}

interface AvatarProps {
  readonly id: string;
  readonly spot: Spot;
  readonly where: GraphLayout;
  /** The hops that the shown message has left at this person; `undefined` if it has not arrived. */
  readonly left: number | undefined;
}

export function Avatar({ id, spot, where, left }: AvatarProps): VNode {
  const isMe = id === myId.value;
  const radius = radiusOf(spot.ring, where.room);
  const [state, word] = stateOf(id);
  const note = where.isDown && where.room <= NOTE_PX ? '' : word;
  const choose = (): void => selectPerson(person.value === id ? '' : id);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    choose();
  };
  const isKnown =
    friendOf(id) !== undefined ||
    othersIn(conversation.value).includes(id) ||
    demoGraph.value?.people.some((one) => one.id === id) === true;
  const button = isKnown
    ? { role: 'button' as const, tabindex: 0, 'aria-pressed': person.value === id, onClick: choose, onKeyDown }
    : { role: 'img' as const };
  const label = `${nameOf(id)}${word}${left === undefined ? '' : `, has heard it, ${times(left, 'hop', 'hops')} left`}`;
  const spotOfName = where.isTight ? { x: radius + 7, dy: '0.35em' } : { y: radius + 15 };
  return (
    <g
      class={`face ${state} ${left === undefined ? '' : 'warm'}`}
      style={{ '--heat': left === undefined ? 0 : heat(left), transform: `translate(${spot.x}px, ${spot.y}px)` }}
    >
      {left !== undefined && <circle class="glow" r={radius + 11} />}
      <g class="who" aria-label={label} {...button}>
        <circle class="body" r={radius} />
        {!isMe && (
          <text class={where.isTight ? 'name beside' : 'name'} {...spotOfName}>
            {shortened(nameOf(id), where.isTight ? Infinity : where.room)}
            <tspan class="note">{note}</tspan>
          </text>
        )}
      </g>
      {(isMe || (spot.ring === 1 && radius > INITIAL_PX)) && (
        <text class="initial" dy="0.35em" aria-hidden="true">
          {isMe ? 'you' : [...nameOf(id)][0]}
        </text>
      )}
    </g>
  );
}
