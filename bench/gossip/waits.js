/**
 * What a visit waits for: its round trips, and its time on a phone's link and on a narrow one.
 *
 *     npm run bench -- waits [scenes] [--baseline <a built checkout>]
 *
 * The scenes are `quiet`, `day`, `first` and `photos`. The clock is virtual, so other load changes no figure.
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { loadBuild } from '../lib/visits.js';
import { Circle, LINKS } from '../lib/waits.js';

const SCENES = new Map([
  ['quiet', { title: 'Nothing is new', friends: 2, small: 0 }],
  ['day', { title: 'One item of each of 100 friends', friends: 100, small: 1 }],
  ['first', { title: '3,000 items of three friends', friends: 3, small: 1_000 }],
  ['photos', { title: '300 photos behind 500 items', friends: 1, small: 500, photos: 300 }],
]);
const COLUMNS = ['round trips', 'phone: first item, s', 'last item, s', 'at rest, s', 'down, kB', 'up, kB'];
const NARROW_COLUMNS = ['narrow: first item, s', 'last item, s', 'down, kB'];

const { values: flags, positionals } = parseArgs({ allowPositionals: true, options: { baseline: { type: 'string' } } });
const own = await loadBuild(resolve(import.meta.dirname, '../..'), 'full/relay-node');
const baseline = flags.baseline && (await loadBuild(resolve(flags.baseline), 'full/relay-node'));

/** @param {unknown} code @param {import('../lib/waits.js').Scene} scene */
async function figuresOf(code, scene) {
  const circle = new Circle(code);
  await circle.prepare(scene);
  const far = await circle.measure(LINKS.far);
  const phone = await circle.measure(LINKS.phone);
  const narrow = await circle.measure(LINKS.narrow);
  const items = scene.friends * (scene.small + (scene.photos ?? 0));
  if ([far, phone, narrow].some((visit) => visit.items !== items)) throw new Error('Some items did not arrive.');
  const thousands = [phone.firstMs, phone.lastMs, phone.restMs, phone.downBytes, phone.upBytes];
  thousands.push(narrow.firstMs, narrow.lastMs, narrow.downBytes);
  return [Math.floor(far.restMs / LINKS.far.roundTripMs), ...thousands.map((figure) => figure / 1_000)];
}

/** @param {string} title @param {number[]} figures @param {(at: number) => number} digitsOf */
function printRow(title, figures, digitsOf = (at) => (at === 0 ? 0 : 1)) {
  const cells = figures.map((figure, at) => (Number.isNaN(figure) ? '' : figure.toFixed(digitsOf(at))));
  console.log(`| ${[title, ...cells].join(' | ')} |`);
}

const columns = [...COLUMNS, ...NARROW_COLUMNS];
console.log(`| visit | ${columns.join(' | ')} |\n|---|${'--:|'.repeat(columns.length)}`);
for (const name of positionals.length > 0 ? positionals : SCENES.keys()) {
  const scene = SCENES.get(name);
  if (scene === undefined) throw new Error(`Expected one of ${[...SCENES.keys()].join(', ')}, got ${name}.`);
  const figures = await figuresOf(own, scene);
  printRow(scene.title, figures);
  if (!baseline) continue;
  const others = await figuresOf(baseline, scene);
  printRow('the baseline', others);
  printRow(
    'ratio',
    figures.map((figure, at) => figure / Number(others[at])),
    () => 2,
  );
}
