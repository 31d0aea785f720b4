// `npm run check [-- <files>]`: the static checks, two at a time. With files, only those are formatted and linted.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import process from 'node:process';
import { text } from 'node:stream/consumers';

const files =
  process.argv
    .slice(2)
    .map((path) => `"${path}"`)
    .join(' ') || '.';
/** The longest first. */
const waiting = [
  `eslint --max-warnings 0 --no-warn-ignored ${files}`,
  `prettier --check --ignore-unknown --log-level warn ${files}`,
  'depcruise src --config .dependency-cruiser.js',
  'node scripts/api.js --check',
  'tsc -p tsconfig.json',
  'tsc -p config/tsconfig.core.json',
  'tsc -p config/tsconfig.browser.json --noEmit',
  'tsc -p config/tsconfig.page.json',
  'tsc -p config/tsconfig.board.json',
  'tsc -p examples/phones',
  'node scripts/lines.js',
  'node scripts/words.js',
];

async function work() {
  while (waiting.length > 0) {
    const command = waiting.shift();
    const start = process.uptime();
    const child = spawn(`${command} 2>&1`, { shell: true, stdio: ['ignore', 'pipe', 'inherit'] });
    const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]);
    if (code !== 0) process.exitCode = 1;
    console.log(
      `${output}${code === 0 ? 'passed' : 'FAILED'} in ${Math.round(process.uptime() - start)} s: ${command}`,
    );
  }
}

await Promise.all([work(), work()]);
