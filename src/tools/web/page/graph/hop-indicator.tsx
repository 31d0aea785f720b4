/** Shows the hops that a message has left as dots: ●●○ */
import type { VNode } from 'preact';
import { config } from '../ui-state.ts';
import { times } from '../text-formatting.ts';

/** The most dots that the indicator draws. More would not fit into a line, so a number replaces them. */
const MAX_DOTS = 5;

export function HopIndicator({ left }: { readonly left: number }): VNode {
  const all = Math.max(config.value.hops, left, 1);
  const label = `${times(left, 'hop', 'hops')} left`;
  if (all > MAX_DOTS)
    return (
      <span class="pips many" title={label}>
        <i class={left > 0 ? 'on' : ''} />
        {left}
        <span class="hidden"> hops left</span>
      </span>
    );
  return (
    <span class="pips" role="img" aria-label={label} title={label}>
      {Array.from({ length: all }, (_, index) => (
        <i key={index} class={index < left ? 'on' : ''} />
      ))}
    </span>
  );
}
