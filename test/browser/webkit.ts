/**
 * Runs the browser tests in WebKit, the engine of Safari, over W3C WebDriver. Debian has it in `webkit2gtk-driver`:
 * HEARSAY_BROWSER=webkit xvfb-run -a npm test -- test/browser/tab.test.ts
 */
import { spawn } from 'node:child_process';
import { setTimeout as pause } from 'node:timers/promises';
import { freePort } from '../../bench/lib/free-port.js';
import type { Browser, Tab } from './chromium.ts';

export const WEBKIT = 'WebKitWebDriver';
const KEYS: Readonly<Record<string, string>> = {
  Enter: '\uE007',
  Escape: '\uE00C',
  ArrowUp: '\uE013',
  ArrowDown: '\uE015',
  Tab: '\uE004',
};
/** How often we look whether something has happened. WebDriver does not say. */
const LOOK_MS = 20;

/** A browser of its own, with a profile in memory. */
interface Session {
  /** Sends a command to one window, after those before it. */
  at<T>(window: string, method: string, path: string, body?: object): Promise<T>;
  readonly first: string;
  end(): Promise<void>;
}

/** @param person answers with this name when a page asks */
async function startSession(person: string | undefined): Promise<Session> {
  const port = await freePort();
  const driver = spawn(WEBKIT, [`--port=${port}`, '--host=127.0.0.1'], { stdio: 'ignore' });
  const ask = async <T>(method: string, path: string, body?: object): Promise<T> => {
    const answer = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    const { value } = (await answer.json()) as {
      readonly value: T & { readonly error: string; readonly message: string };
    };
    if (!answer.ok) throw new Error(`${value.error}: ${value.message}`);
    return value;
  };
  while (
    !(await ask('GET', '/status').then(
      () => true,
      () => false,
    ))
  )
    await pause(LOOK_MS);
  const alwaysMatch = { pageLoadStrategy: 'none', unhandledPromptBehavior: 'ignore' };
  const { sessionId } = await ask<{ readonly sessionId: string }>('POST', '/session', {
    capabilities: { alwaysMatch },
  });
  const here = `/session/${sessionId}`;
  const first = await ask<string>('GET', `${here}/window`);
  let [current, turn]: [string, Promise<unknown>] = [first, Promise.resolve()];
  return {
    first,
    at<T>(window: string, method: string, path: string, body?: object): Promise<T> {
      const done = turn.then(async () => {
        if (window !== current) await ask('POST', `${here}/window`, { handle: window });
        current = window;
        for (;;) {
          try {
            return await ask<T>(method, here + path, body);
          } catch (error) {
            if (!(error as Error).message.startsWith('unexpected alert open')) throw error;
            await ask('POST', `${here}/alert/text`, { text: person ?? '' }).catch(() => undefined);
            await ask('POST', `${here}/alert/accept`, {});
          }
        }
      });
      turn = done.catch(() => undefined);
      return done;
    },
    async end() {
      await ask('DELETE', here).catch(() => undefined);
      driver.kill();
    },
  };
}

export async function openWebKit(): Promise<Browser> {
  const shared = await startSession(undefined);
  const sessions = new Set([shared]);
  const open = async (url: string, person?: string): Promise<Tab> => {
    const session = person === undefined ? shared : await startSession(person);
    sessions.add(session);
    const window =
      person === undefined
        ? (await shared.at<{ readonly handle: string }>(shared.first, 'POST', '/window/new', { type: 'window' })).handle
        : session.first;
    const at = <T>(method: string, path: string, body?: object): Promise<T> => session.at(window, method, path, body);
    const execute = <T>(script: string): Promise<T> => at('POST', '/execute/sync', { script, args: [] });
    const isLoaded = `return document.readyState === 'complete' && location.href !== 'about:blank' && !globalThis.isOld`;
    const loaded = async (): Promise<void> => {
      // A script that runs while the page changes fails.
      while (!(await execute(isLoaded).catch(() => false))) await pause(LOOK_MS);
    };
    const type = (keys: readonly string[]): Promise<void> => {
      const actions = keys.flatMap((value) => [
        { type: 'keyDown', value },
        { type: 'keyUp', value },
      ]);
      return at('POST', '/actions', { actions: [{ type: 'key', id: 'keyboard', actions }] });
    };
    let calls = 0;
    await at('POST', '/url', { url });
    await loaded();
    return {
      // The answer waits in the page, so that several tabs can work at the same time.
      async run(work, ...given) {
        calls += 1;
        const call = `globalThis.call${calls}`;
        await execute(`${call} = {};
          Promise.resolve().then(() => (${work.toString()})(...${JSON.stringify(given)})).then(
            (value) => Object.assign(${call}, { isDone: true, value }),
            (error) => Object.assign(${call}, { isDone: true, error: String(error?.stack ?? error) + ' ' + String(error) }));`);
        for (;;) {
          const answer = await execute<{ isDone?: true; value: never; error?: string } | null>(
            `return ${call} ?? null`,
          );
          if (answer === null) throw new Error('The page was left.');
          if (answer.error !== undefined) throw new Error(answer.error);
          if (answer.isDone === true) return answer.value;
          await pause(LOOK_MS);
        }
      },
      load: (script) => execute(script),
      async follow(link) {
        await execute('globalThis.isOld = true');
        await at('POST', '/url', { url: link });
        await loaded();
      },
      async reload() {
        await execute('globalThis.isOld = true');
        await at('POST', '/refresh', {});
        await loaded();
      },
      clearDatabases: () => Promise.reject(new Error('WebDriver cannot delete databases.')),
      startProfiler: () => Promise.reject(new Error('WebDriver has no profiler.')),
      complaints: [], // WebDriver has no way to ask.
      async emulate({ width, height }) {
        const [x, y] = await execute<[number, number]>('return [outerWidth - innerWidth, outerHeight - innerHeight]');
        await at('POST', '/window/rect', { width: width + x, height: height + y });
      },
      press: (key) => type([KEYS[key] ?? key]),
      write: (text) => type([...text]),
      picture: async () => Buffer.from(await at<string>('GET', '/screenshot'), 'base64'),
      setFrozen: () => Promise.reject(new Error('WebDriver cannot freeze a page.')),
      compose: () => Promise.reject(new Error('WebDriver has no IME.')),
      touch: () => Promise.reject(new Error('This WebKit has no touch screen.')),
      click: () => Promise.reject(new Error('WebDriver cannot set the count of a click.')),
      setPaused: () => Promise.reject(new Error('WebDriver has no debugger.')),
      crash: () => Promise.reject(new Error('WebDriver cannot crash a page.')),
      // WebDriver cannot cut the network. The page only hears that it is back.
      setOffline: async (offline) => void (offline || (await execute('dispatchEvent(new Event("online"))'))),
      close: async () => {
        await at('DELETE', '/window').catch(() => undefined);
        if (session !== shared) await session.end();
      },
    };
  };
  return { open, close: async () => void (await Promise.all([...sessions].map((session) => session.end()))) };
}
