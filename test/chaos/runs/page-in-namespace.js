// Drives Chromium through a pipe, which needs no route into its network namespace.
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Resolves once the page has defined `start`. @returns a caller of the page's globals */
export async function openPage(url, space, { dir, start }) {
  // Throws if it is missing. The pipe below would stay silent.
  execFileSync('chromium', ['--version'], { stdio: 'ignore' });
  const flags = `--headless --no-sandbox --disable-gpu --disable-quic --no-first-run --disable-background-networking
    --disable-component-update --disable-sync --ignore-certificate-errors --remote-debugging-pipe`.split(/\s+/);
  const command = ['chromium', ...flags, `--user-data-dir=${join(dir, space)}`, 'about:blank'];
  const [, , , commands, answers] = start(space, command, ['ignore', 'ignore', 'ignore', 'pipe', 'pipe']).stdio;
  const waiting = [];
  let rest = '';
  commands.on('error', () => undefined);
  answers.on('error', () => undefined).setEncoding('utf8');
  answers.on('data', (chunk) => {
    const parts = (rest + chunk).split('\0');
    rest = parts.pop();
    for (const { id, result } of parts.map((part) => JSON.parse(part))) waiting[id - 1]?.(result);
  });
  const ask = (method, params, sessionId) =>
    new Promise((resolve) =>
      commands.write(`${JSON.stringify({ id: waiting.push(resolve), method, params, sessionId })}\0`),
    );
  const { targetId } = await ask('Target.createTarget', { url });
  const { sessionId } = await ask('Target.attachToTarget', { targetId, flatten: true });
  const evaluate = (expression) =>
    ask('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true }, sessionId);
  while ((await evaluate('typeof start'))?.result.value !== 'function') await sleep(100);
  return async (name, ...args) => {
    const { result, exceptionDetails } = await evaluate(`${name}(...${JSON.stringify(args)})`);
    if (exceptionDetails !== undefined) throw new Error(result.description);
    return result.value;
  };
}
