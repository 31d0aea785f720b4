/** The speech bubble in the friend graph: the text of the message that the graph animates, beside its sender. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { VNode } from 'preact';
import { radiusOf } from './avatar.tsx';
import type { GraphLayout, Spot } from './layout.ts';

type Side = 'above' | 'below' | 'before' | 'after';

interface BubbleProps {
  readonly text: string;
  readonly origin: Spot;
  readonly where: GraphLayout;
  readonly width: number;
  readonly height: number;
}

interface Placement {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly side: Side;
  /** The offset of the bubble's tail from its corner, in px. */
  readonly tail: number;
  /** The penalty for covering avatars, leaving the frame, or using a less preferred position. */
  readonly cost: number;
}

const PADDING = 28;
const TAIL = 14;
/** The assumed width in px of a person's name label, when it is drawn beside their avatar. */
const NAME_PX = 90;
/** Half the width of a label below an avatar. */
const NAME_HALF_PX = 18;
const SIDES: readonly Side[] = ['above', 'below', 'before', 'after'];
/** A bubble with a higher cost covers a friend, so it fades early. */
const BRIEF_COST = 3;

/** Renders the bubble at the position that covers the fewest people. */
export function Bubble({ text, origin, where, width, height }: BubbleProps): VNode {
  const own = useRef<HTMLDivElement>(null);
  const [place, put] = useState<Placement>({ x: -999, y: 0, width: 0, side: 'above', tail: 0, cost: 0 });
  useLayoutEffect(() => {
    const size = sizeOf(own.current!);
    const places = SIDES.flatMap((side, order) =>
      [-0.5, -0.85, -0.15].map((shift) => placeAt(side, shift, order, size, { origin, where, width, height })),
    );
    put(places.reduce((best, one) => (one.cost < best.cost ? one : best)));
  }, [text, origin, width, height]);
  const style = {
    left: `${place.x}px`,
    top: `${place.y}px`,
    width: place.width === 0 ? '' : `${place.width}px`,
    '--tail': `${place.tail}px`,
  };
  return (
    <div
      ref={own}
      class={`bubble ${place.side} ${place.cost > BRIEF_COST ? 'brief' : ''}`}
      style={style}
      aria-hidden="true"
    >
      <span>{text}</span>
    </div>
  );
}

/** Measures the text itself, because balanced lines are narrower than their box. */
function sizeOf(bubble: HTMLElement): readonly [number, number] {
  const { width } = bubble.style;
  bubble.style.width = '';
  const range = document.createRange();
  range.selectNodeContents(bubble.firstChild!);
  // Correct for the bubble's scale animation, which runs during the measurement.
  const grown = bubble.getBoundingClientRect().width / bubble.offsetWidth;
  const size = [Math.ceil(range.getBoundingClientRect().width / grown) + PADDING, bubble.offsetHeight] as const;
  // Restore the width, because Preact does not reapply a style whose value is unchanged.
  bubble.style.width = width;
  return size;
}

/** @param shift the bubble's offset from its speaker, as a share of its own size */
function placeAt(
  side: Side,
  shift: number,
  order: number,
  [w, h]: readonly [number, number],
  { origin, where, width, height }: Omit<BubbleProps, 'text'>,
): Placement {
  const gap = radiusOf(origin.ring, where.room) + TAIL;
  const named = where.isTight ? NAME_PX : 0;
  const isFlat = side === 'above' || side === 'below';
  const aside = side === 'before' ? origin.x - gap - w : origin.x + gap + (origin.ring === 0 ? 0 : named);
  const x = isFlat ? Math.max(4, Math.min(width - w - 4, origin.x + shift * w)) : aside;
  const y = side === 'above' ? origin.y - gap - h : side === 'below' ? origin.y + gap + 12 : origin.y + shift * h;
  const hidden = [...where.spots.values()].filter((spot) => {
    const radius = Math.max(radiusOf(spot.ring, where.room), NAME_HALF_PX);
    const right = spot.x + radius + (spot.ring === 0 ? 0 : named);
    const bottom = spot.y + radius + (named > 0 || spot.ring === 0 ? 0 : 18);
    return spot !== origin && right > x && spot.x - radius < x + w && bottom > y && spot.y - radius < y + h;
  });
  const isOutside = x < 0 || x + w > width || y < -16 || y + h > height;
  const cost =
    hidden.reduce((sum, { ring }) => sum + 10 / (ring + 1), 0) +
    (isOutside ? 30 : 0) +
    Math.abs(shift + 0.5) +
    order * 0.4;
  return { x, y, width: w, side, tail: isFlat ? Math.max(18, Math.min(w - 18, origin.x - x)) : origin.y - y, cost };
}
