// Compares the two implementations of the membership rules: `node scripts/agreement.js --seeds 1-100000`.
// See docs/protocol/vectors.md.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';

const { values } = parseArgs({
  options: { seeds: { type: 'string', default: '1-1000' }, explain: { type: 'string', default: '3' } },
});
const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(values.seeds) ?? [];
if (first === undefined || Number(last) < Number(first) || !/^\d+$/.test(values.explain)) {
  console.error('Usage: node scripts/agreement.js [--seeds <first>[-<last>]] [--explain <disagreements to shrink>]');
  process.exit(2);
}

const root = fileURLToPath(new URL('..', import.meta.url));
const { outputFiles } = await build({
  entryPoints: [`${root}test/extensions/groups/membership/v3/agreement.ts`],
  bundle: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
  write: false,
});
// Within the repository, where it finds the packages.
const file = `${root}build/agreement-${process.pid}.js`;
mkdirSync(`${root}build`, { recursive: true });
writeFileSync(file, outputFiles[0].contents);
const { disagreements, explain } = await import(pathToFileURL(file).href).finally(() => rmSync(file));

const tally = new Map();
const seeds = disagreements(Number(first), Number(last), tally);
const { user, system } = process.cpuUsage();
const total = Number(last) - Number(first) + 1;

console.log('histories  in which this rule decided something');
for (const name of [...tally.keys()].sort()) console.log(`${String(tally.get(name)).padStart(9)}  ${name}`);
for (const seed of seeds.slice(0, Number(values.explain))) console.log(`\n${explain(seed)}`);
if (seeds.length > 0)
  console.log(`\nThey disagree on seeds ${seeds.slice(0, 20).join(', ')}${seeds.length > 20 ? ' …' : ''}`);
console.log(
  `\n${total - seeds.length} of ${total} histories agree, in ${((user + system) / 1e6).toFixed(1)} s of CPU.`,
);
process.exitCode = seeds.length > 0 ? 1 : 0;
