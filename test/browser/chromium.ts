/**
 * Finds a Chromium and runs it without a window. The tests talk to it in its own protocol (DevTools), over a WebSocket.
 */
import { execFile, spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { WebSocket } from 'ws';
import { openWebKit, WEBKIT } from './webkit.ts';

/** A program that starts on this machine. */
export interface Chromium {
  readonly path: string;
  readonly env: NodeJS.ProcessEnv;
  /** Shows itself on the screen. Only then does a tab hide the others. */
  readonly hasWindow: boolean;
}

export interface Browser {
  /**
   * Opens a page, and waits until it has loaded.
   * @param person has a browser profile that no other tab uses, and answers with this name when the page asks
   */
  open(url: string, person?: string): Promise<Tab>;
  /** Likewise in a new window, so that the other pages stay visible. */
  openWindow?(url: string): Promise<Tab>;
  close(): Promise<void>;
}

interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Tab {
  /** Runs a function in the page. It sees nothing of the test but `args`, which are JSON, as is its result. */
  run<A extends readonly unknown[], T>(work: (...args: A) => T | Promise<T>, ...args: A): Promise<T>;
  /** The frame of the same site whose URL contains `part`. Functions see its DOM, but not its globals. */
  frame?(part: string): Pick<Tab, 'run'>;
  /** Runs the text of a script. */
  load(script: string): Promise<void>;
  reload(): Promise<void>;
  /** Leaves the page as by a link, and waits until the next one has loaded. */
  follow(url: string): Promise<void>;
  /** Closes and deletes the databases of the page's origin, as a user can. */
  clearDatabases(): Promise<void>;
  /** What the browser logged so far: broken policies, exceptions, failed requests. */
  readonly complaints: readonly string[];
  /** Looks like another screen, or as another person sets it. */
  emulate(screen: Screen): Promise<void>;
  /** Presses a key, such as `Enter` or `a`. */
  press(key: string): Promise<void>;
  /** Puts a finger on the first point, moves it through the others, and lifts it. */
  touch(...points: readonly Point[]): Promise<void>;
  /** Presses the mouse button at `from`, and releases it at `to`. A double click's second has the `clickCount` 2. */
  click(from: Point, options?: { readonly to?: Point; readonly clickCount?: number }): Promise<void>;
  /** Types a text where the cursor is. */
  write(text: string): Promise<void>;
  /** Shows a text as an IME's unfinished composition, which `write` commits. */
  compose(text: string): Promise<void>;
  /** What the page looks like, by default as WebP. */
  picture(format?: 'png' | 'webp'): Promise<Uint8Array>;
  /** Starts V8's sampling profiler. The returned function stops it, and resolves with the text of a `.cpuprofile`. */
  startProfiler(): Promise<() => Promise<string>>;
  /** Slows the page's main thread down by a factor. The returned function reads the ms that its tasks have taken. */
  throttle?(factor: number): Promise<() => Promise<number>>;
  /** Cuts the browser off from the network, or connects it again. */
  setOffline(offline: boolean): Promise<void>;
  /** Freezes the page, as a phone does to a hidden one, and waits for its listeners of `freeze`. Or thaws it. */
  setFrozen(isFrozen: boolean): Promise<void>;
  /**
   * Stops the page's scripts without notice, as a breakpoint does, or lets them go on.
   * @param during names a function of the page that runs async work, such as `tab.use`. The page stops in that work.
   */
  setPaused(isPaused: boolean, during?: string): Promise<void>;
  /** Selects the page's tab, as a user does. A whole Chromium then hides the others, and a headless shell does not. */
  front?(): Promise<void>;
  /** Kills the page's process. */
  crash(): Promise<void>;
  /** Can be called twice. */
  close(): Promise<void>;
}

export interface Screen {
  readonly width: number;
  readonly height: number;
  /** Pixels for each CSS pixel. @defaultValue 1 */
  readonly scale?: number;
  readonly isPhone?: boolean;
  readonly isDark?: boolean;
  /** The user asked for less movement. */
  readonly isCalm?: boolean;
}

const KEYS: Readonly<Record<string, number>> = { Enter: 13, Escape: 27, ArrowUp: 38, ArrowDown: 40, Tab: 9 };

const run = promisify(execFile);
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--remote-debugging-port=0',
];
const INSTALLED = [
  'chromium',
  'chromium-browser',
  'google-chrome',
  'google-chrome-stable',
  '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
];
/** Starts faster than a whole browser, and cannot use the screen. */
const HEADLESS_SHELL = 'chromium-headless-shell';

/**
 * An installed Chromium, or `undefined` if none starts.
 * @param hasWindow for the screen
 * @param isWhole for real tabs and windows, which a headless shell lacks
 */
export async function findChromium(
  hasWindow: boolean = false,
  isWhole: boolean = false,
): Promise<Chromium | undefined> {
  const { env } = process;
  if (env['HEARSAY_BROWSER'] === 'webkit') return { path: WEBKIT, env, hasWindow: true };
  for (const path of hasWindow ? INSTALLED : isWhole ? [...INSTALLED, HEADLESS_SHELL] : [HEADLESS_SHELL, ...INSTALLED])
    if (await starts(path, env)) return { path, env, hasWindow };
  return undefined;
}

function starts(path: string, env: NodeJS.ProcessEnv): Promise<boolean> {
  return run(path, ['--version'], { env }).then(
    () => true,
    () => false,
  );
}

// In the page.
declare const RTCPeerConnection: new () => {
  onicecandidate: (event: { readonly candidate: unknown }) => void;
  createDataChannel(label: string): unknown;
  setLocalDescription(): Promise<void>;
};

/**
 * Whether WebRTC can work on this machine. Chromium gathers ICE candidates only on the interface of the default route,
 * so with loopback alone it has none, even with `--allow-loopback-in-peer-connection`.
 */
export async function hasIceCandidates(chromium: Chromium): Promise<boolean> {
  // Without both flags, gathering on such a machine never completes.
  const flags = ['--allow-loopback-in-peer-connection', '--disable-features=WebRtcHideLocalIpsWithMdns'];
  const browser = await openBrowser(chromium, [], flags);
  try {
    const tab = await browser.open('about:blank');
    return await tab.run(
      () =>
        new Promise<boolean>((resolve, reject) => {
          const connection = new RTCPeerConnection();
          connection.onicecandidate = ({ candidate }) => resolve(candidate !== null);
          setTimeout(() => reject(new Error('Chromium did not finish gathering ICE candidates.')), 60_000);
          connection.createDataChannel('probe');
          connection.setLocalDescription().catch(reject);
        }),
    );
  } finally {
    await browser.close();
  }
}

interface Answer {
  readonly params?: {
    readonly entry?: { readonly text: string };
    readonly exceptionDetails?: { readonly text: string; readonly exception?: { readonly description?: string } };
  };
  readonly id?: number;
  readonly method?: string;
  readonly sessionId?: string;
  readonly result?: Record<string, never>;
  readonly error?: { readonly message: string };
}

/** @param hosts names for 127.0.0.1 @param flags more of Chromium's own */
export async function openBrowser(
  { path, env, hasWindow }: Chromium,
  hosts: readonly string[] = [],
  flags: readonly string[] = [],
): Promise<Browser> {
  if (path === WEBKIT) return openWebKit();
  const profile = await mkdtemp(join(tmpdir(), 'hearsay-profile-'));
  const rules = hosts.map((host) => `MAP ${host} 127.0.0.1`).join(',');
  // Chromium refuses to run as root with its sandbox.
  const forRoot = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  const args = [
    ...FLAGS,
    ...(hasWindow ? [] : ['--headless']),
    ...flags,
    ...forRoot,
    `--user-data-dir=${profile}`,
    `--host-resolver-rules=${rules}`,
    'about:blank',
  ];
  const child = spawn(path, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  const gone = new Promise<void>((resolve) => child.once('close', () => resolve()));
  /** Rejects then. Without it, a call that the browser never answers would wait for ever. */
  const ended = gone.then(() => Promise.reject(new Error('Chromium ended.')));
  ended.catch(() => undefined);
  const socket = new WebSocket(await addressOf(child.stderr, gone), { perMessageDeflate: false });
  await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject));

  let lastId = 0;
  let isClosing = false;
  const waiting = new Map<number, (answer: Answer) => void>();
  const events = new Set<(event: Answer) => void>();
  socket.on('message', (data) => {
    const answer = JSON.parse(String(data)) as Answer;
    if (answer.id === undefined) return events.forEach((listener) => listener(answer));
    waiting.get(answer.id)?.(answer);
    waiting.delete(answer.id);
  });
  const ask = (method: string, params: object, sessionId?: string): Promise<Record<string, never>> => {
    const answered = new Promise<Record<string, never>>((resolve, reject) => {
      lastId += 1;
      waiting.set(lastId, ({ result = {}, error }) => {
        if (error === undefined) resolve(result);
        // A closing browser refuses some calls and ignores others, by chance. `ended` rejects both kinds.
        else if (!isClosing) reject(new Error(`${method}: ${error.message}`));
      });
      socket.send(JSON.stringify({ id: lastId, method, params, sessionId }));
    });
    return Promise.race([answered, ended]);
  };

  const open = async (url: string, person?: string, window = {}): Promise<Tab> => {
    const profile = person === undefined ? {} : await ask('Target.createBrowserContext', {});
    const { targetId } = await ask('Target.createTarget', { url: 'about:blank', ...profile, ...window });
    const { sessionId } = await ask('Target.attachToTarget', { targetId, flatten: true });
    /** Rejects when the page breaks down, which ends none of its calls. */
    const crashed = new Promise<never>((_resolve, reject) =>
      events.add((event) => {
        if (event.sessionId === sessionId && event.method === 'Inspector.targetCrashed')
          reject(new Error(`The page ${url} crashed.`));
      }),
    );
    crashed.catch(() => undefined);
    const tell = (method: string, params: object = {}): Promise<Record<string, never>> =>
      Promise.race([ask(method, params, sessionId), crashed]);
    const loaded = async (method: string, params?: object): Promise<void> => {
      const load = new Promise<void>((resolve) => {
        const listener = (event: Answer): void => {
          if (event.sessionId !== sessionId || event.method !== 'Page.loadEventFired') return;
          events.delete(listener);
          resolve();
        };
        events.add(listener);
      });
      await tell(method, params);
      await Promise.race([load, crashed, ended]);
    };
    events.add((event) => {
      if (event.sessionId === sessionId && event.method === 'Page.javascriptDialogOpening')
        void tell('Page.handleJavaScriptDialog', { accept: true, promptText: person });
    });
    const complaints: string[] = [];
    events.add(({ sessionId: from, method, params }) => {
      if (from !== sessionId) return;
      if (method === 'Log.entryAdded') complaints.push(params?.entry?.text ?? '');
      if (method === 'Runtime.exceptionThrown')
        complaints.push(params?.exceptionDetails?.exception?.description ?? params?.exceptionDetails?.text ?? '');
    });
    for (const domain of ['Inspector', 'Page', 'Network', 'Log', 'Runtime']) await tell(`${domain}.enable`);
    await loaded('Page.navigate', { url });
    const runIn =
      (context: () => Promise<unknown>): Tab['run'] =>
      async (work, ...given) => {
        // V8's inspector holds the promise weakly, and fails if it is collected between settling and being reported.
        const retain = `(result) => ((globalThis[Symbol.for('results')] ??= []).push(result), result)`;
        const expression = `(${retain})((${work.toString()})(...${JSON.stringify(given)}))`;
        const { result, exceptionDetails } = (await tell('Runtime.evaluate', {
          expression,
          contextId: await context(),
          awaitPromise: true,
          returnByValue: true,
        })) as unknown as {
          result: { value: never };
          exceptionDetails?: { text: string; exception?: { description?: string } };
        };
        if (exceptionDetails !== undefined)
          throw new Error(exceptionDetails.exception?.description ?? exceptionDetails.text);
        return result.value;
      };
    const contextOf = async (part: string): Promise<unknown> => {
      const { frameTree } = (await tell('Page.getFrameTree')) as {
        frameTree?: { childFrames?: { frame: { id: string; url: string } }[] };
      };
      const frameId = frameTree?.childFrames?.find(({ frame }) => frame.url.includes(part))?.frame.id;
      if (frameId === undefined) throw new Error(`Cannot find context: no frame has ${part} in its URL.`);
      return (await tell('Page.createIsolatedWorld', { frameId }))['executionContextId'];
    };
    return {
      run: runIn(async () => undefined),
      frame: (part) => ({ run: runIn(() => contextOf(part)) }),
      load: async (script) => void (await tell('Runtime.evaluate', { expression: script })),
      reload: () => loaded('Page.reload'),
      follow: (link) => loaded('Page.navigate', { url: link }),
      clearDatabases: async () => {
        const { origin } = new URL(url);
        await tell('Storage.clearDataForOrigin', { origin, storageTypes: 'indexeddb' });
      },
      complaints,
      emulate: async ({ width, height, scale = 1, isPhone = false, isDark = false, isCalm = false }) => {
        await tell('Emulation.setDeviceMetricsOverride', { width, height, deviceScaleFactor: scale, mobile: isPhone });
        const features = [
          { name: 'prefers-color-scheme', value: isDark ? 'dark' : 'light' },
          { name: 'prefers-reduced-motion', value: isCalm ? 'reduce' : 'no-preference' },
        ];
        await tell('Emulation.setEmulatedMedia', { features });
      },
      press: async (key) => {
        const windowsVirtualKeyCode = KEYS[key] ?? key.toUpperCase().charCodeAt(0);
        await tell('Input.dispatchKeyEvent', {
          type: 'keyDown',
          key,
          windowsVirtualKeyCode,
          ...(key === 'Enter' && { text: '\r' }),
        });
        await tell('Input.dispatchKeyEvent', { type: 'keyUp', key, windowsVirtualKeyCode });
      },
      touch: async (...points) => {
        for (const [at, point] of points.entries())
          await tell('Input.dispatchTouchEvent', { type: at === 0 ? 'touchStart' : 'touchMove', touchPoints: [point] });
        await tell('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
      },
      click: async (from, { to = from, clickCount = 1 } = {}) => {
        for (const [type, { x, y }] of Object.entries({ mousePressed: from, mouseReleased: to }))
          await tell('Input.dispatchMouseEvent', { type, x, y, button: 'left', clickCount });
      },
      write: async (text) => void (await tell('Input.insertText', { text })),
      compose: async (text) =>
        void (await tell('Input.imeSetComposition', { text, selectionStart: text.length, selectionEnd: text.length })),
      picture: async (format = 'webp') =>
        Buffer.from(String((await tell('Page.captureScreenshot', { format, quality: 80 }))['data']), 'base64'),
      startProfiler: async () => {
        for (const method of ['enable', 'start']) await tell(`Profiler.${method}`);
        return async () => JSON.stringify((await tell('Profiler.stop'))['profile']);
      },
      throttle: async (rate) => {
        await tell('Emulation.setCPUThrottlingRate', { rate });
        await tell('Performance.enable');
        return async () => {
          const { metrics } = (await tell('Performance.getMetrics')) as { metrics?: { name: string; value: number }[] };
          return 1_000 * (metrics?.find(({ name }) => name === 'TaskDuration')?.value ?? NaN);
        };
      },
      setOffline: async (offline) =>
        void (await tell('Network.emulateNetworkConditions', {
          offline,
          latency: 0,
          downloadThroughput: -1,
          uploadThroughput: -1,
        })),
      setFrozen: async (isFrozen) => {
        if (!isFrozen) return void (await tell('Page.setWebLifecycleState', { state: 'active' }));
        // The browser answers before the page has heard of it. This listener runs after the page's own.
        const { result } = (await tell('Runtime.evaluate', {
          expression: `new Promise((end) => document.addEventListener('freeze', () => end(), { once: true }))`,
        })) as unknown as { result: { objectId: string } };
        await tell('Page.setWebLifecycleState', { state: 'frozen' });
        await tell('Runtime.awaitPromise', { promiseObjectId: result.objectId });
      },
      setPaused: async (isPaused, during) => {
        if (!isPaused) return void (await tell('Debugger.disable'));
        const paused = new Promise<void>((resolve) =>
          events.add(
            (event) => void (event.sessionId === sessionId && event.method === 'Debugger.paused' && resolve()),
          ),
        );
        await tell('Debugger.enable');
        const stop = '() => new Promise((end) => setTimeout(() => { debugger; end(); }))';
        await tell('Runtime.evaluate', { expression: during === undefined ? `(${stop})()` : `${during}(${stop})` });
        await paused;
      },
      front: async () => void (await tell('Page.bringToFront')),
      crash: async () => void (await tell('Page.crash').catch(() => undefined)),
      close: async () => void (await ask('Target.closeTarget', { targetId }).catch(() => undefined)),
    };
  };
  const close = async (): Promise<void> => {
    isClosing = true;
    await ask('Browser.close', {}).catch(() => undefined); // It may have ended by itself.
    await gone;
    socket.terminate();
    await rm(profile, { recursive: true, force: true, maxRetries: 10 });
  };
  return {
    open: (url, person) => open(url, person),
    openWindow: (url) => open(url, undefined, { newWindow: true }),
    close,
  };
}

/** Where the browser listens. It says so in its standard error. */
async function addressOf(stderr: NodeJS.ReadableStream, gone: Promise<void>): Promise<string> {
  let text = '';
  return new Promise((resolve, reject) => {
    stderr.on('data', (chunk: Buffer) => {
      text += chunk.toString();
      const [, address] = /DevTools listening on (ws:\S+)/.exec(text) ?? [];
      if (address !== undefined) resolve(address);
    });
    void gone.then(() => reject(new Error(`Chromium ended: ${text}`)));
  });
}
