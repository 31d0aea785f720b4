/**
 * A deterministic radial tree layout for the friend graph: the user at one side, then one ring for each hop. The rings
 * run left to right, or top to bottom on a narrow screen.
 */
export interface Spot {
  readonly x: number;
  readonly y: number;
  /** The distance from the user, in hops. */
  readonly ring: number;
}

export interface GraphLayout {
  readonly spots: ReadonlyMap<string, Spot>;
  /** The SVG path of each ring's outline, and the position of its label. */
  readonly waves: readonly { readonly path: string; readonly x: number; readonly y: number }[];
  /** The space for one person along a ring (the arc of people at one distance from the user), in px. */
  readonly room: number;
  readonly isDown: boolean;
  /** Whether labels go beside the avatars, because there is no room below. */
  readonly isTight: boolean;
}

export interface GraphInput {
  readonly me: string;
  readonly friends: readonly string[];
  readonly ties: readonly (readonly [string, string])[];
}

/** Below this width in px, the layout is vertical. */
export const NARROW = 620;
/** The least space between neighbouring avatars, in px, that leaves room for a label below each of them. */
const NAME_PX = 44;
/** The minimum share of space for a friend, relative to a more distant person. */
const FRIEND_WEIGHT = 1.2;
/** The offset of a ring's outline beyond its people, in hops. */
const BETWEEN = 0.42;

export interface HopTree {
  readonly ringOf: ReadonlyMap<string, number>;
  readonly children: ReadonlyMap<string, readonly string[]>;
}

type Point = Omit<Spot, 'ring'>;
/** Maps a ring and a position along it to a point. @param across from -1 to 1 */
type Projection = (ring: number, across: number) => Point;

/**
 * @param minRings the rings to reserve space for, even if they are empty
 * @param columns the columns over which to spread the friends, if one is too short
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
    // Bend each row of people who are equally far from the user into an arc, so that the rows look like sound waves.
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
    // Stretch the positions, so that the outermost people are at the edges.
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
    // The last ring's outline may lie outside the frame.
    const path = (isDown ? middle.y > height : middle.x > width)
      ? ''
      : isDown
        ? `M-400 -400L${line}L${width + 400} -400Z`
        : `M-400 -400L${line}L-400 ${height + 400}Z`;
    return { path, ...(isDown ? { x: width - 6, y: place(index + 1, 1).y + 5 } : { x: place(index + 1, -1).x, y: 4 }) };
  });
}

/** Builds the breadth-first tree from the user: each person's distance and children. */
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
