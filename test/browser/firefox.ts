/** Runs Debian's Firefox without a window, and drives it by its protocol Marionette. It can reach only loopback. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pause, until } from '../support/until.ts';

type Ask = <Result>(command: string, parameters?: object) => Promise<Result>;

export interface Firefox {
  readonly ask: Ask;
  /** Runs the body of a function in the current tab, or with `chrome` in the browser's own interface. */
  run<Result>(script: string, context?: 'content' | 'chrome'): Promise<Result>;
  /** Waits for the element at an XPath, and clicks it or types into it as a user does. */
  use(path: string, text?: string): Promise<void>;
  close(): Promise<void>;
}

/** Firefox resolves no name, and gives each request for another host to a proxy that hangs up. */
const isolation = (proxyPort: number) => ({
  'network.dns.disabled': true,
  'network.trr.mode': 5,
  'network.proxy.type': 1,
  'network.proxy.socks': '127.0.0.1',
  'network.proxy.socks_port': proxyPort,
  'network.proxy.socks5_remote_dns': true,
  'network.proxy.failover_direct': false,
  'network.proxy.allow_bypass': false,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'network.manage-offline-status': false,
  'media.peerconnection.enabled': false,
});
const PREFERENCES = {
  'marionette.port': 0,
  // Marionette's own would turn push off.
  'remote.prefs.recommended': false,
  'browser.aboutwelcome.enabled': false,
  'browser.newtabpage.enabled': false,
  'browser.preonboarding.enabled': false,
  'browser.shell.checkDefaultBrowser': false,
  'browser.startup.homepage_override.mstone': 'ignore',
  'datareporting.policy.dataSubmissionEnabled': false,
};

export async function openFirefox(preferences: object): Promise<Firefox> {
  const profile = mkdtempSync(join(tmpdir(), 'hearsay-firefox-'));
  const proxy = createServer((socket) => socket.destroy()).unref();
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const all = { ...PREFERENCES, ...preferences, ...isolation((proxy.address() as AddressInfo).port) };
  const lines = Object.entries(all).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`);
  writeFileSync(join(profile, 'user.js'), lines.join(''));
  // With this variable, Firefox ends rather than connect to a public address.
  const env = { PATH: process.env['PATH'], HOME: profile, MOZ_DISABLE_NONLOCAL_CONNECTIONS: '1' };
  const flags = ['--headless', '--no-remote', '--marionette', '--remote-allow-system-access', '--profile', profile];
  const child = spawn('firefox-esr', [...flags, 'about:blank'], { env, stdio: 'ignore', detached: true });
  await once(child, 'spawn').catch((cause: unknown) => {
    throw new Error('Install firefox-esr: see test/README.md.', { cause });
  });
  const exited = once(child, 'exit');
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  const kill = (): unknown => isRunning() && process.kill(-child.pid!, 'SIGKILL');
  process.once('exit', kill);
  const portFile = join(profile, 'MarionetteActivePort');
  await until(() => !isRunning() || Boolean(statSync(portFile, { throwIfNoEntry: false })?.size), pause);
  const ask = marionette(connect(Number(readFileSync(portFile, 'utf8')), '127.0.0.1'));
  await ask('WebDriver:NewSession', { timeouts: { implicit: 90_000 } });
  return {
    ask,
    async run<Result>(script: string, context = 'content') {
      await ask('Marionette:SetContext', { value: context });
      const result = ask<{ value: Result }>('WebDriver:ExecuteScript', { script, args: [] });
      return (await result.finally(() => ask('Marionette:SetContext', { value: 'content' }))).value;
    },
    async use(path, text) {
      const { value } = await ask<{ value: Record<string, string> }>('WebDriver:FindElement', {
        using: 'xpath',
        value: path,
      });
      await ask(text === undefined ? 'WebDriver:ElementClick' : 'WebDriver:ElementSendKeys', {
        id: Object.values(value)[0],
        text,
      });
    },
    async close() {
      process.off('exit', kill);
      kill();
      await exited;
      proxy.close();
      rmSync(profile, { recursive: true, force: true, maxRetries: 10 });
    },
  };
}

/** Each message is its length, a colon and JSON. The first is a greeting, and the others answer commands. */
function marionette(socket: Socket): Ask {
  const waiting: ((error: { message: string } | null, result?: unknown) => void)[] = [];
  let unread = Buffer.alloc(0);
  socket.on('error', () => undefined).on('close', () => waiting.forEach((end) => end({ message: 'Firefox ended.' })));
  socket.on('data', (chunk: Buffer) => {
    unread = Buffer.concat([unread, chunk]);
    for (let colon = unread.indexOf(':'); colon > 0; colon = unread.indexOf(':')) {
      const end = colon + 1 + Number(unread.toString('utf8', 0, colon));
      if (unread.length < end) return;
      const message = JSON.parse(unread.toString('utf8', colon + 1, end)) as [1, number, Error | null, unknown];
      unread = unread.subarray(end);
      if (Array.isArray(message)) waiting[message[1]]!(message[2], message[3]);
    }
  });
  return (command, parameters = {}) =>
    new Promise((resolve, reject) => {
      const text = JSON.stringify([0, waiting.length, command, parameters]);
      waiting.push((error, result) =>
        error ? reject(new Error(`${command}: ${error.message}`)) : resolve(result as never),
      );
      socket.write(`${Buffer.byteLength(text)}:${text}`, (error) => error && reject(error));
    });
}
