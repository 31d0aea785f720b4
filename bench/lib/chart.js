/** Draws ratios as an SVG chart: a bar from 1 to each median on a logarithmic axis, with a line for the spread. */

/** @import { Ratios } from './ratios.js' */

/** Narrow enough to be legible on a phone, so each bar stands below its labels. */
const WIDTH = 400;
const [LEFT, RIGHT, TOP, ROW] = [20, 330, 56, 60];
const [CHEAPER, COSTLIER] = ['#2f81b7', '#e08a2e'];
const STYLE = `<style>
  svg { --page: #ffffff; --ink: #1f2328; --faint: #d0d7de; font: 14px sans-serif; fill: var(--ink); }
  @media (prefers-color-scheme: dark) { svg { --page: #0d1117; --ink: #e6edf3; --faint: #3d444d; } }
  rect { fill: var(--page); }
  .ink { stroke: var(--ink); }
  .faint { stroke: var(--faint); }
</style>`;

/** @param {readonly Ratios[]} rows */
export function chart(rows) {
  // The axis runs between powers of two, and always includes 1/2 and 2.
  const least = Math.floor(Math.log2(Math.min(0.5, ...rows.map(({ ratio }) => ratio.min))));
  const most = Math.ceil(Math.log2(Math.max(2, ...rows.map(({ ratio }) => ratio.max))));
  const x = (/** @type {number} */ ratio) =>
    Math.round(LEFT + ((Math.log2(ratio) - least) / (most - least)) * (RIGHT - LEFT));
  const bottom = TOP + rows.length * ROW;
  const ticks = Array.from({ length: most - least + 1 }, (_, i) => 2 ** (least + i));
  const scale = ticks.flatMap((tick) =>
    [TOP - 4, bottom + 16].map(
      (y) => `<text x="${x(tick)}" y="${y}" text-anchor="middle">${tick < 1 ? `1/${1 / tick}` : tick}</text>`,
    ),
  );
  const bars = rows.flatMap(({ work, api, unit, peer, ratio: { median, min, max } }, i) => {
    const y = TOP + i * ROW + 48;
    return [
      `<text x="12" y="${y - 30}">${api}: ${work}</text>`,
      `<text x="12" y="${y - 14}" font-size="13" opacity="0.8">${unit}, against ${peer}</text>`,
      ...ticks.map((tick) => `<path d="M${x(tick)} ${y - 9}v18" class="${tick === 1 ? 'ink' : 'faint'}"/>`),
      `<path d="M${x(1)} ${y}H${x(median)}" stroke="${median > 1 ? COSTLIER : CHEAPER}" stroke-width="12"/>`,
      `<path d="M${x(min)} ${y - 4}v8m0 -4H${x(max)}m0 -4v8" class="ink"/>`,
      `<text x="${WIDTH - 12}" y="${y + 5}" text-anchor="end" font-weight="bold">${median.toFixed(2)}</text>`,
    ];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${bottom + 26}" width="${WIDTH}" height="${bottom + 26}">`,
    STYLE,
    '<rect width="100%" height="100%"/>',
    `<text x="12" y="24" font-weight="bold">hearsay's cost ÷ the peer's. Lower is better.</text>`,
    ...scale,
    ...bars,
    '</svg>\n',
  ].join('\n');
}
