/**
 * A page that came over https talks with a node that has no domain name and no certificate that anybody vouches for.
 */
import { createHash, createPublicKey, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { filter, firstValueFrom, take, toArray } from 'rxjs';
import { createNode, type AppOf, type HearsayNode } from '../../src/index.ts';
import { certificateFrom } from '../../src/transport/rtc/certificate.ts';
import { builtFile, spawnModule } from '../support/child.ts';
import { findChromium, hasIceCandidates, openBrowser, type Browser, type Tab } from './chromium.ts';
import { talk, type page as inPage } from './page.ts';
import { bundle, serve, type WebServer } from './web-server.ts';

// In the page.
declare const page: typeof inPage;
declare const isSecureContext: boolean;
declare const location: { hash: string };
declare const document: {
  querySelector(name: string): { readonly textContent: string; value: string; requestSubmit(): void } | null;
};

const chromium = await findChromium();
const lacksWebRtc = chromium !== undefined && !(await hasIceCandidates(chromium));
if (lacksWebRtc)
  process.stderr.write(
    '\nSKIPPED: two tests over rtc://, because Chromium has no ICE candidate without a default route.\n',
  );
const testOverRtc = lacksWebRtc ? test.skip : test;
const dir = mkdtempSync(join(tmpdir(), 'hearsay-https-'));
let browser: Browser;
let server: WebServer;
let tls: { readonly cert: string; readonly key: string };
let ann: HearsayNode;
let bob: HearsayNode;
let atAnn: AppOf<typeof talk>;

beforeAll(async () => {
  if (chromium === undefined) return;
  const { certificate: cert, key } = certificateFrom(randomBytes(32));
  const trusted = createHash('sha256')
    .update(createPublicKey(cert).export({ type: 'spki', format: 'der' }))
    .digest('base64');
  tls = { cert, key };
  browser = await openBrowser(
    chromium,
    [],
    [`--ignore-certificate-errors-spki-list=${trusted}`, '--allow-loopback-in-peer-connection'],
  );
  server = await serve(
    { '/page.js': await bundle("import { page } from './test/browser/page.ts'; globalThis.page = page;") },
    tls,
  );
  ann = await createNode({ dir: join(dir, 'ann'), listen: 'rtc://0.0.0.0:0' });
  atAnn = await ann.run('talk', talk);
});
afterAll(async () => {
  await Promise.all([ann?.close(), bob?.close()]);
  await browser?.close();
  server?.close();
  rmSync(dir, { recursive: true, force: true });
});

const inBrowser = (): void => {
  testOverRtc('a page on https joins by an invite over rtc://, and both hear each other', async () => {
    const tab = await browser.open(`https://127.0.0.1:${server.port}/`);
    expect(await tab.run(() => isSecureContext)).toBe(true);
    const id = await tab.run(() => page.start({ dir: 'talks' }));
    await tab.run((link) => page.redeem(link), await ann.pals.invite());
    expect(ann.pals.mutuals()).toEqual([id]);
    await atAnn.poke('say', 'hello tab');
    expect(await tab.run(() => page.heard(1))).toEqual(['hello tab']);
    const heard = firstValueFrom(atAnn.received$);
    await tab.run(() => page.say('hello node'));
    expect((await heard).data).toBe('hello node');
    await tab.close();
  });

  test('a page without WebRTC says so, and does not blame the friend', async () => {
    const tab = await browser.open(`https://127.0.0.1:${server.port}/`);
    await tab.run(() => page.start({ dir: 'lacks-webrtc' }));
    const said = await tab.run(
      (link) => {
        Object.assign(globalThis, { RTCPeerConnection: undefined });
        return page.accept(link).catch(({ message }: Error) => message);
      },
      await (await ann.group('trip')).invite(),
    );
    expect(said).toContain('There is no WebRTC here.');
    await tab.close();
  });

  test('the program and the page in docs/extensions/groups/page.md talk, also after a reload, and a used link that somebody pastes says so', async () => {
    const guide = readFileSync(new URL('../../docs/extensions/groups/page.md', import.meta.url), 'utf8');
    const [program = '', script = ''] = [...guide.matchAll(/^```js\n(.*?)^```$/gms)].map(([, code = '']) => code);
    const site = await serve({ '/page.js': await bundle(script) }, tls);
    // Ports that are free here, and this host.
    writeFileSync(
      builtFile('home.js'),
      program.replace(/:770\d/g, ':0').replace('notes.example', `127.0.0.1:${site.port}`),
    );
    const home = spawnModule('home.js', [], dir);
    const say = (tab: Tab, line: string): Promise<void> =>
      tab.run(async (text) => {
        while (document.querySelector('form') === null) await new Promise((resolve) => setTimeout(resolve, 20));
        document.querySelector('input')!.value = text;
        document.querySelector('form')!.requestSubmit();
      }, line);
    const sees = (tab: Tab, text: string): Promise<void> =>
      tab.run(async (wanted) => {
        while (document.querySelector('body')?.textContent !== wanted)
          await new Promise((resolve) => setTimeout(resolve, 20));
      }, text);
    try {
      const link = (await home.line((line) => line.startsWith('For one friend: '))).slice('For one friend: '.length);
      const tab = await browser.open(link, 'Bob');
      await say(tab, 'hello home');
      await home.line((line) => line === 'Bob: hello home');
      await tab.reload();
      await say(tab, 'still here');
      await home.line((line) => line === 'Bob: still here');
      home.write('hello tab');
      await tab.run(async () => {
        while (document.querySelector('main')?.textContent !== 'Bob: hello homeBob: still hereAnn: hello tab')
          await new Promise((resolve) => setTimeout(resolve, 20));
      });
      const first = await browser.open(`https://127.0.0.1:${site.port}/`);
      await say(first, 'I did not say my name');
      await sees(first, 'Somebody: I did not say my name');
      const second = await browser.open(`https://127.0.0.1:${site.port}/`);
      await sees(second, 'The chat is open in another tab. Go on there, or close that tab.');
      await first.close();
      await sees(second, 'Somebody: I did not say my name');
      await second.close();
      await tab.close();
      const late = await browser.open(`https://127.0.0.1:${site.port}/`, 'Cat');
      await late.run(async (hash) => {
        while (document.querySelector('form') === null) await new Promise((resolve) => setTimeout(resolve, 20));
        location.hash = hash;
      }, new URL(link).hash);
      const refused = (): Promise<void> => sees(late, 'This invite is used up. Ask for a new one.');
      await refused().catch(refused); // The page loads again meanwhile.
      await late.close();
    } finally {
      site.close();
    }
  });

  testOverRtc(
    'a page on https reaches a node that nobody can dial: first through a friend, then directly',
    async () => {
      bob = await createNode({ dir: join(dir, 'bob'), listen: false });
      const atBob = await bob.run('talk', talk);
      await bob.pals.redeem(await ann.pals.invite());
      const links = firstValueFrom(
        bob.events$.pipe(
          filter(({ type }) => type === 'link-up' || type === 'link-moved'),
          take(2),
          toArray(),
        ),
      );
      const tab = await browser.open(`https://127.0.0.1:${server.port}/`);
      const id = await tab.run(() => page.start({ dir: 'meets' }));
      await tab.run((link) => page.redeem(link), await bob.pals.invite());
      expect(await links).toEqual([
        { type: 'link-up', peer: id, dialled: false, via: 'carried' },
        { type: 'link-moved', peer: id, via: 'direct' },
      ]);
      await atBob.poke('say', 'hello directly');
      expect(await tab.run(() => page.heard(1))).toEqual(['hello directly']);
      await tab.close();
    },
  );
};

if (chromium !== undefined) describe('on https', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
