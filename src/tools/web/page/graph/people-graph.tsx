/** The SVG graph of the user and their friends, which animates how one message at a time spreads among them. */
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { VNode } from 'preact';
import type { PersonView } from '../../page-protocol.ts';
import { Bubble } from './speech-bubble.tsx';
import { Avatar, radiusOf } from './avatar.tsx';
import { inviting } from '../panels/invite-dialog.tsx';
import { NARROW, layOut, type GraphLayout, type Spot } from './layout.ts';
import { drawn, shown } from './propagation-playback.ts';
import { autoGroupCreatedMs } from '../../default-gossip-app.ts';
import {
  all,
  attempt,
  demoGraph,
  config,
  groups,
  isUp,
  message,
  myId,
  people,
  conversation,
  status,
} from '../ui-state.ts';
import { heat } from '../text-formatting.ts';

/** Placeholder people, drawn while the user has no friends. */
const GHOSTS = {
  friends: ['ghost-1', 'ghost-2', 'ghost-3'],
  ties: [
    ['ghost-1', 'ghost-4'],
    ['ghost-1', 'ghost-5'],
    ['ghost-2', 'ghost-6'],
    ['ghost-3', 'ghost-7'],
    ['ghost-3', 'ghost-8'],
    ['ghost-4', 'ghost-9'],
  ],
} as const;
const RINGS = ['your friends', 'their friends', 'and theirs'];
/** The space in px for one avatar with its label. The wide layout needs less, since labels go beside avatars. */
const PERSON_PX = { wide: 26, narrow: 54 };
const MIN_PEOPLE = 5;
/** The distance between the columns in which the user's friends are drawn, if they are too many for one column. */
const COLUMN_PX = 150;
const NO_TIES: readonly (readonly [string, string])[] = [];
/** The assumed width and height in px of the element in which the friend graph is drawn, until it has been measured. */
const FIRST_SIZE = [860, 440] as const;

type GraphPerson = Pick<PersonView, 'id' | 'relation'> & {
  readonly isHere: boolean;
  readonly via?: string | undefined;
};

export function PeopleGraph(): VNode {
  const frame = useRef<HTMLDivElement>(null);
  const [width, height] = useSize(frame);
  const crowd = peopleShown();
  const room = width < NARROW ? width / PERSON_PX.narrow : (height - 60) / PERSON_PX.wide;
  const perColumn = Math.max(MIN_PEOPLE, Math.floor(room));
  const hasRoom =
    demoGraph.value === undefined ? Math.max(1, Math.floor((width < NARROW ? height : width) / COLUMN_PX)) : 1;
  const columns = Math.min(hasRoom, Math.ceil(crowd.length / perColumn) || 1);
  const most = perColumn * columns;
  const friends = crowd.length <= most ? crowd : chosenFrom(crowd, most);
  const isEmpty = crowd.length === 0;
  const ties = isEmpty ? GHOSTS.ties : (demoGraph.value?.ties ?? NO_TIES);
  const rings = conversation.value === '' ? Math.max(2, Math.min(3, config.value.hops)) : 1;
  const ids = isEmpty ? GHOSTS.friends : friends.map(({ id }) => id);
  const where = useMemo(
    () => layOut({ me: myId.value, friends: ids, ties }, width, height, rings, columns),
    [ids.join(), ties, width, height, rings, columns, myId.value],
  );
  const origin = originOf(where);
  return (
    <div class={where.isDown ? 'map down' : 'map'} ref={frame}>
      <svg
        width={width}
        height={height}
        role="group"
        aria-label={`You and ${crowd.length} ${crowd.length === 1 ? 'person' : 'people'}. The table below says the same.`}
      >
        <Waves where={where} />
        {crowd.length > most && (
          <text class="distance" x={where.waves[0]!.x} y={height - 2}>
            and {crowd.length - most} more in the table
          </text>
        )}
        {ties.map(([a, b]) => (
          <path key={a + b} class="tie" d={edgePath(where, a, b)} />
        ))}
        {friends.map((one) => (
          <path
            key={one.id}
            class={`tie mine ${one.isHere ? one.relation : 'away'} ${one.via === undefined ? '' : 'carried'}`}
            d={edgePath(where, myId.value, one.id, one.via)}
          />
        ))}
        <HopAnimations where={where} friends={friends} />
        <Avatars where={where} />
      </svg>
      {all.value !== undefined && isEmpty && status.value !== 'lost' && <EmptyState />}
      {message.value !== undefined && origin !== undefined && (
        <Bubble
          key={shown.value}
          text={message.value.text}
          origin={origin}
          where={where}
          width={width}
          height={height}
        />
      )}
    </div>
  );
}

function useSize(frame: { readonly current: HTMLElement | null }): readonly [number, number] {
  const [size, resize] = useState<readonly [number, number]>(FIRST_SIZE);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) =>
      resize([Math.round(entry!.contentRect.width), Math.round(entry!.contentRect.height)]),
    );
    observer.observe(frame.current!);
    return () => observer.disconnect();
  }, []);
  return size;
}

/** Lists the open group's other members, or else all known peers with the online ones first. */
function peopleShown(): readonly GraphPerson[] {
  const members = groups.value.find(({ name }) => name === conversation.value)?.people;
  if (members !== undefined)
    return members.filter(({ me }) => !me).map(({ id, online }) => ({ id, relation: 'friend', isHere: online }));
  const order = (one: PersonView): number => (one.relation === 'asks' ? 2 : isUp(one) ? 0 : 1);
  return [...people.value]
    .sort((a, b) => order(a) - order(b) || a.name.localeCompare(b.name))
    .map((one) => ({ id: one.id, relation: one.relation, isHere: isUp(one), via: one.link?.via }));
}

/** Picks the `most` people to draw: online ones first, and always the sender of the shown message. */
function chosenFrom(crowd: readonly GraphPerson[], most: number): readonly GraphPerson[] {
  const sorted = [...crowd].sort((a, b) => Number(b.isHere) - Number(a.isHere));
  const sender = sorted.findIndex(({ id }) => id === message.value?.from);
  return sender < most ? sorted.slice(0, most) : [...sorted.slice(0, most - 1), sorted[sender]!];
}

function originOf({ spots }: GraphLayout): Spot | undefined {
  if (message.value?.mine === true) return spots.get(myId.value);
  return spots.get(drawn.value[0]?.from ?? '');
}

function Waves({ where: { waves, isDown } }: { readonly where: GraphLayout }): VNode {
  const reach = conversation.value === '' ? config.value.hops : 1;
  const nameOfRing = (index: number): string => {
    if (conversation.value !== '')
      return autoGroupCreatedMs(conversation.value) === undefined ? `everybody in ${conversation.value}` : '';
    return index >= reach ? 'too far to hear you' : (RINGS[index] ?? 'and theirs');
  };
  return (
    <>
      {waves.map(({ path }, index) => (
        <path key={index} class={index < reach ? 'wave' : 'wave out'} d={path} />
      ))}
      {waves.map(({ x, y }, index) =>
        isDown && index === 0 ? null : (
          <text key={index} class="distance" x={x} y={y}>
            {nameOfRing(index)}
          </text>
        ),
      )}
    </>
  );
}

/** Draws those transmissions of the shown message whose animation propagation-playback.ts has started. */
function HopAnimations({
  where,
  friends,
}: {
  readonly where: GraphLayout;
  readonly friends: readonly GraphPerson[];
}): VNode {
  const via = (from: string, to: string): string | undefined =>
    friends.find(({ id }) => id === (from === myId.value ? to : from))?.via;
  return (
    <>
      {demoGraph.value === undefined &&
        drawn.value.map(({ from, to, hops }) =>
          from === myId.value && hops > 0 && where.spots.has(to) ? (
            <Onward key={to} spot={where.spots.get(to)!} where={where} left={hops} />
          ) : null,
        )}
      {drawn.value.map(({ from, to, hops, isCopy }) => {
        const way = edgePath(where, from, to, from === myId.value || to === myId.value ? via(from, to) : undefined);
        return way === '' ? null : (
          <g
            key={from + to}
            class={isCopy ? 'hop copy' : 'hop'}
            style={{ '--heat': heat(hops + 0.5), '--way': `path("${way}")` }}
          >
            <path d={way} pathLength={1} />
            <circle r={isCopy ? 3 : 6} />
          </g>
        );
      })}
    </>
  );
}

function Avatars({ where }: { readonly where: GraphLayout }): VNode {
  const warm = new Map<string, number>();
  const warms = (id: string, left: number): void => void warm.set(id, Math.max(warm.get(id) ?? -1, left));
  if (message.value?.mine === true) warms(myId.value, config.value.hops);
  for (const { from, to, hops, isCopy } of drawn.value) {
    warms(from, hops + 1);
    if (!isCopy) warms(to, hops);
  }
  // Draw the user last, so that this avatar is on top.
  const spots = [...where.spots].reverse();
  return (
    <>
      {spots.map(([id, spot]) =>
        id.startsWith('ghost') ? (
          <circle key={id} class="ghost" cx={spot.x} cy={spot.y} r={radiusOf(spot.ring, where.room)} />
        ) : (
          <Avatar key={id} id={id} spot={spot} where={where} left={warm.get(id)} />
        ),
      )}
    </>
  );
}

/** Draws rays from a friend to hint that the message travels on, since a node does not know its friends' friends. */
function Onward({
  spot,
  where,
  left,
}: {
  readonly spot: Spot;
  readonly where: GraphLayout;
  readonly left: number;
}): VNode | null {
  if (where.isTight) return null; // The friend's label occupies the space of the rays.
  const [length, spread] = where.isDown ? [60, Math.min(26, where.room / 3)] : [130, 34];
  const rays = [-1, 0, 1].map((side) =>
    where.isDown
      ? `M${spot.x} ${spot.y}l${side * spread} ${length}`
      : `M${spot.x} ${spot.y}l${length} ${side * spread}`,
  );
  return <path class="onward" style={{ '--heat': heat(left - 1) }} d={rays.join('')} pathLength={1} />;
}

function EmptyState(): VNode {
  return (
    <div class="nobody">
      <p>Nobody hears you yet. It takes one friend.</p>
      <div>
        <button class="primary" onClick={() => (inviting.value = true)}>
          Invite a friend
        </button>
        {all.value?.canPractise === true && (
          <button onClick={() => void attempt({ do: 'practise', on: true })}>Practise with pretend friends</button>
        )}
      </div>
    </div>
  );
}

/** Returns an edge's SVG path. A relayed link curves towards its relay, if that is known. */
function edgePath({ spots }: GraphLayout, from: string, to: string, via?: string): string {
  const [a, b, middle] = [spots.get(from), spots.get(to), spots.get(via ?? '')];
  if (a === undefined || b === undefined) return '';
  const at = ({ x, y }: Spot): string => `${x.toFixed(1)} ${y.toFixed(1)}`;
  return middle === undefined ? `M${at(a)}L${at(b)}` : `M${at(a)}Q${at(middle)} ${at(b)}`;
}
