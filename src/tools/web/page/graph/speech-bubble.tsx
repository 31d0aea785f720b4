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
  /**
   * The penalty of this position for the speech bubble; the position with the lowest is chosen. It grows if the bubble
   * covers avatars, leaves the drawing area, or is on a less preferred side of its speaker.
   */
  readonly cost: number;
}

const PADDING = 28;
const TAIL = 14;
/** The assumed width in px of a person's name label, when it is drawn beside their avatar. */
const NAME_PX = 90;
/** Half the width of a label below an avatar. */
const NAME_HALF_PX = 18;
const SIDES: readonly Side[] = ['above', 'below', 'before', 'after'];
/**
 * Each possible position of a speech bubble gets a penalty score, and the lowest wins. If even that score is above this
 * value, the bubble covers an avatar or leaves the drawing area, so it fades early.
 */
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

/**
 * Measures a speech bubble's width and height. The width is taken from the text itself, because lines wrapped by CSS
 * `text-wrap: balance` are narrower than their box.
 */
function sizeOf(bubble: HTMLElement): readonly [number, number] {
  const { width } = bubble.style;
  bubble.style.width = '';
  const range = document.createRange();
  range.selectNodeContents(bubble.firstChild!);
  // Correct for the bubble's scale animation, which runs during the measurement.
  const grown = bubble.getBoundingClientRect().width / bubble.offsetWidth;
  const size = [Math.ceil(range.getBoundingClientRect().width / grown) + PADDING, bubble.offsetHeight] as const;
  // Put back the inline width that was cleared for the measurement. Preact would not, because it reapplies a style only
  // when the value that it renders changes.
  bubble.style.width = width;
  return size;
}

/**
 * Computes the speech bubble's position on one side of its speaker's avatar, and a penalty score, which grows if the
 * bubble covers avatars or leaves the drawing area. The caller picks the position with the lowest score.
 * @param shift the bubble's offset from its speaker, as a share of its own size
 */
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
