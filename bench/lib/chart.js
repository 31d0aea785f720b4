/** Draws ratios as an SVG chart: a bar from 1 to each median on a logarithmic axis, with a line for the spread. */

/** @import { Ratios } from './ratios.js' */

const WIDTH = 820;
const [LEFT, RIGHT, TOP, ROW] = [330, 750, 44, 38];
const [INK, FAINT, CHEAPER, COSTLIER] = ['#1f2328', '#d0d7de', '#2f81b7', '#e08a2e'];

/** @param {readonly Ratios[]} rows */
export function chart(rows) {
  // The axis runs between powers of two, and always includes 1/2 and 2.
  const least = Math.floor(Math.log2(Math.min(0.5, ...rows.map(({ ratio }) => ratio.min))));
  const most = Math.ceil(Math.log2(Math.max(2, ...rows.map(({ ratio }) => ratio.max))));
  const x = (/** @type {number} */ ratio) =>
    Math.round(LEFT + ((Math.log2(ratio) - least) / (most - least)) * (RIGHT - LEFT));
  const bottom = TOP + rows.length * ROW;
  const ticks = Array.from({ length: most - least + 1 }, (_, i) => 2 ** (least + i)).flatMap((tick) => [
    `<path d="M${x(tick)} ${TOP}V${bottom}" stroke="${tick === 1 ? INK : FAINT}"/>`,
    `<text x="${x(tick)}" y="${bottom + 18}" text-anchor="middle">${tick < 1 ? `1/${1 / tick}` : tick}</text>`,
  ]);
  const bars = rows.flatMap(({ work, api, unit, peer, ratio: { median, min, max } }, i) => {
    const y = TOP + (i + 0.5) * ROW;
    return [
      `<text x="12" y="${y - 2}">${api}: ${work}</text>`,
      `<text x="12" y="${y + 12}" font-size="11" opacity="0.7">${unit}, against ${peer}</text>`,
      `<path d="M${x(1)} ${y}H${x(median)}" stroke="${median > 1 ? COSTLIER : CHEAPER}" stroke-width="18"/>`,
      `<path d="M${x(min)} ${y - 4}v8m0 -4H${x(max)}m0 -4v8" stroke="${INK}"/>`,
      `<text x="${WIDTH - 12}" y="${y + 4}" text-anchor="end" font-weight="bold">${median.toFixed(2)}</text>`,
    ];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${bottom + 30}" width="${WIDTH}" font-family="sans-serif" font-size="13" fill="${INK}">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<text x="12" y="24" font-weight="bold">hearsay's cost divided by the peer's: median and spread. Lower is better.</text>`,
    ...ticks,
    ...bars,
    '</svg>\n',
  ].join('\n');
}
