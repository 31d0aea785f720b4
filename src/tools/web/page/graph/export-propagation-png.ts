/** Exports a message's propagation as a PNG. The image is drawn in the browser, and sent nowhere. */
import type { MessageView } from '../../page-protocol.ts';
import { layOut } from './layout.ts';
import { pathTo } from './propagation-playback.ts';
import { demoGraph, myId, nameOf, people } from '../ui-state.ts';
import { times } from '../text-formatting.ts';

const [WIDTH, HEIGHT] = [1_200, 630];
/** The margins for the captions, in px. */
const [TOP, BOTTOM] = [130, 70];
const SCALE = 2;
const [GROUND, INK, SOFT, LINE, HOT] = ['#0c151c', '#e6eef3', '#9db1bf', '#2a3d4b', '#ffb431'];

type Attributes = Readonly<Record<string, string | number>>;

/** Creates an SVG element. Strings become text nodes, so a message cannot inject markup. */
function draw(name: string, attributes: Attributes, ...inside: readonly (Node | string)[]): Element {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  element.append(...inside);
  return element;
}

export async function savePicture({ id, text }: MessageView): Promise<void> {
  const image = new Image();
  image.src = `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(drawn(id, text)))}`;
  await image.decode();
  const canvas = Object.assign(document.createElement('canvas'), { width: SCALE * WIDTH, height: SCALE * HEIGHT });
  canvas.getContext('2d')!.drawImage(image, 0, 0, canvas.width, canvas.height);
  Object.assign(document.createElement('a'), { href: canvas.toDataURL('image/png'), download: 'hearsay.png' }).click();
}

function drawn(message: string, text: string): Element {
  const crowd = { me: myId.value, friends: people.value.map(({ id }) => id), ties: demoGraph.value?.ties ?? [] };
  const { spots } = layOut(crowd, WIDTH - 80, HEIGHT - TOP - BOTTOM, 2);
  const ways = [...spots.keys()].filter((id) => id !== crowd.me).map((id) => pathTo(message, id));
  const reached = ways.filter((way) => way.length > 0);
  const steps = Math.max(0, ...reached.map((way) => way.length - 1));
  const lines = [
    ...crowd.friends.map((id) => [crowd.me, id, LINE] as const),
    ...crowd.ties.map(([a, b]) => [a, b, LINE] as const),
    ...reached.map((way) => [way.at(-2)!, way.at(-1)!, HOT] as const),
  ];
  const heard = new Set([crowd.me, ...reached.map((way) => way.at(-1)!)]);
  const at = (x: number, y: number, size: number, fill: string, words: string, anchor = 'start'): Element =>
    draw(
      'text',
      { x, y, fill, 'font-size': size, 'font-family': 'system-ui, sans-serif', 'text-anchor': anchor },
      words,
    );
  return draw(
    'svg',
    {
      xmlns: 'http://www.w3.org/2000/svg',
      viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
      width: SCALE * WIDTH,
      height: SCALE * HEIGHT,
    },
    draw('rect', { width: WIDTH, height: HEIGHT, fill: GROUND }),
    at(40, 74, 40, INK, `“${[...text].slice(0, 48).join('')}”`),
    at(
      40,
      HEIGHT - 30,
      26,
      SOFT,
      `It reached ${times(reached.length, 'person', 'people')} in ${times(steps, 'step', 'steps')}. No server.`,
    ),
    at(WIDTH - 40, HEIGHT - 30, 26, SOFT, 'hearsay', 'end'),
    draw(
      'g',
      { transform: `translate(40 ${TOP - 10})` },
      ...lines.map(([a, b, stroke]) => {
        const [from, to] = [spots.get(a)!, spots.get(b)!];
        return draw('line', {
          x1: from.x,
          y1: from.y,
          x2: to.x,
          y2: to.y,
          stroke,
          'stroke-width': stroke === HOT ? 5 : 2,
        });
      }),
      ...[...spots].flatMap(([id, { x, y, ring }]) => [
        draw('circle', {
          cx: x,
          cy: y,
          r: ring === 0 ? 26 : 17 - 2 * ring,
          fill: heard.has(id) ? HOT : GROUND,
          stroke: heard.has(id) ? HOT : SOFT,
        }),
        at(x, y + (ring === 0 ? 50 : 36), 17, INK, nameOf(id), 'middle'),
      ]),
    ),
  );
}
