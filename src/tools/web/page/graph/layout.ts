/**
 * Where everybody stands: you at one side, then your friends, then theirs, like a sound that goes out. On a narrow
 * screen it goes down. The same people stand in the same places each time.
 */
export interface Spot {
  readonly x: number;
  readonly y: number;
  /** Hops from you. */
  readonly ring: number;
}

export interface GraphLayout {
  readonly spots: ReadonlyMap<string, Spot>;
  /** One for each hop: its outline, and where its name stands. */
  readonly waves: readonly { readonly path: string; readonly x: number; readonly y: number }[];
  /** Room for one person across, in px. */
  readonly room: number;
  readonly isDown: boolean;
  /** Names stand beside people, because there is no room below. */
  readonly isTight: boolean;
}

export interface GraphInput {
  readonly me: string;
  readonly friends: readonly string[];
  readonly ties: readonly (readonly [string, string])[];
}

/** Up to this width, in px, a picture goes down. */
export const NARROW = 620;
/** With less room than this, no name fits below. */
const NAME_PX = 44;
/** A friend stands larger than a friend of a friend. */
const FRIEND_WEIGHT = 1.2;
/** Between two hops, where the next wave begins. */
const BETWEEN = 0.42;

export interface HopTree {
  readonly ringOf: ReadonlyMap<string, number>;
  readonly children: ReadonlyMap<string, readonly string[]>;
}

type Point = Omit<Spot, 'ring'>;
/** @param across from -1 to 1 */
type Projection = (ring: number, across: number) => Point;

/**
 * @param minRings hops that have room, even if nobody stands there
 * @param columns in which friends stand, if one has no room for all
 */
export function layOut(
  crowd: GraphInput,
  width: number,
  height: number,
  minRings: number,
  columns: number = 1,
): GraphLayout {
  const tree = treeOf(crowd);
  const rings = Math.max(minRings, ...tree.ringOf.values());
  const isDown = width < NARROW;
  const [breadth, edge] = isDown ? [width, 34] : [height, 44];
  const place = placeOn(isDown, width, height, rings, edge);
  const { spots, leaves } = spotsOf(crowd.me, tree, place);
  const perColumn = Math.ceil(leaves / columns);
  const room = (breadth - 2 * edge) / Math.max(1, perColumn - 1);
  return {
    spots: columns === 1 ? spots : inColumns(crowd.friends, spots, columns, place, rings),
    waves: wavesOf(rings, place, isDown, width, height),
    room,
    isDown,
    isTight: !isDown && crowd.ties.length === 0 && room < NAME_PX,
  };
}

function placeOn(isDown: boolean, width: number, height: number, rings: number, edge: number): Projection {
  const [length, breadth, start, end] = isDown ? [height, width, 44, 44] : [width, height, 54, 62];
  const step = (length - start - end) / (rings - 0.12);
  return (ring, across) => {
    // The waves are bent, since sound is.
    const along = ring === 0 ? start : start + step * (ring - 0.12) - step * 0.2 * across ** 2;
    const aside = breadth / 2 + across * (breadth / 2 - edge) + (isDown ? 0 : 6);
    return isDown ? { x: aside, y: along } : { x: along, y: aside };
  };
}

function spotsOf(
  me: string,
  { ringOf, children }: HopTree,
  place: Projection,
): { readonly spots: ReadonlyMap<string, Spot>; readonly leaves: number } {
  const weights = new Map<string, number>();
  const weigh = (one: string): number => {
    const below = (children.get(one) ?? []).reduce((sum, child) => sum + weigh(child), 0);
    weights.set(one, Math.max(ringOf.get(one) === 1 ? FRIEND_WEIGHT : 1, below));
    return weights.get(one)!;
  };
  const leaves = weigh(me);
  const spots = new Map<string, Spot>();
  const put = (one: string, from: number, to: number): void => {
    const ring = ringOf.get(one)!;
    // The outermost stand at the very edge.
    const across = Math.max(-1, Math.min(1, ((from + to) / 2) * (1 + 1 / leaves)));
    spots.set(one, { ...place(ring, ring === 0 ? 0 : across), ring });
    let next = from;
    for (const child of children.get(one) ?? []) {
      const share = ((to - from) * weights.get(child)!) / weights.get(one)!;
      put(child, next, next + share);
      next += share;
    }
  };
  put(me, -1, 1);
  return { spots, leaves };
}

function inColumns(
  friends: readonly string[],
  spots: ReadonlyMap<string, Spot>,
  columns: number,
  place: Projection,
  rings: number,
): ReadonlyMap<string, Spot> {
  const rows = Math.ceil(friends.length / columns);
  const inRows = friends.map((id, index) => {
    const across = rows === 1 ? 0 : (2 * Math.floor(index / columns)) / (rows - 1) - 1;
    const ring = 1 + ((index % columns) * (rings - 0.4)) / columns;
    return [id, { ...place(ring, across), ring: 1 }] as const;
  });
  return new Map([...spots, ...inRows]);
}

function wavesOf(
  rings: number,
  place: Projection,
  isDown: boolean,
  width: number,
  height: number,
): GraphLayout['waves'] {
  return Array.from({ length: rings }, (_, index) => {
    const points = Array.from({ length: 33 }, (_each, point) => place(index + 1 + BETWEEN, (point / 16 - 1) * 2));
    const line = points.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join('L');
    const middle = place(index + 1 + BETWEEN, 0);
    // The last one may lie outside.
    const path = (isDown ? middle.y > height : middle.x > width)
      ? ''
      : isDown
        ? `M-400 -400L${line}L${width + 400} -400Z`
        : `M-400 -400L${line}L-400 ${height + 400}Z`;
    return { path, ...(isDown ? { x: width - 6, y: place(index + 1, 1).y + 5 } : { x: place(index + 1, -1).x, y: 4 }) };
  });
}

/** How many hops away everybody is, and through whom. */
export function treeOf({ me, friends, ties }: GraphInput): HopTree {
  const near = new Map<string, string[]>([[me, [...friends]]]);
  for (const [a, b] of [...ties, ...ties.map(([a, b]) => [b, a] as const)]) near.set(a, [...(near.get(a) ?? []), b]);
  const ringOf = new Map([[me, 0]]);
  const children = new Map<string, string[]>();
  const queue = [me];
  for (let one = queue.shift(); one !== undefined; one = queue.shift()) {
    const fresh = (near.get(one) ?? []).filter((other) => !ringOf.has(other));
    for (const other of fresh) ringOf.set(other, ringOf.get(one)! + 1);
    children.set(one, fresh);
    queue.push(...fresh);
  }
  return { ringOf, children };
}
