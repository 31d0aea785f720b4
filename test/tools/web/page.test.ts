/** The page in a real browser, fed by real nodes. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { parseInvite } from '../../../src/pals/invite-link.ts';
import { findChromium, openBrowser, type Browser, type Tab } from '../../browser/chromium.ts';
import { run } from '../cli/command.ts';
import { builtFile, spawnFixture, spawnModule, type Running } from '../../support/child.ts';
import {
  buildPages,
  clicks,
  expectAccessible,
  focuses,
  invitation,
  invite,
  opened,
  openInvites,
  says,
  sees,
  types,
  upWithPage,
  type Shown,
} from './support.ts';

// In the pages.
interface Element {
  readonly scrollWidth: number;
  readonly id: string;
  readonly textContent: string;
  value: string;
  click(): void;
  focus(): void;
  blur(): void;
  getBoundingClientRect(): { readonly top: number; readonly bottom: number };
  dispatchEvent(event: object): void;
}
declare const document: {
  readonly title: string;
  readonly documentElement: Element;
  readonly activeElement: Element;
  querySelector(name: string): Element;
  querySelectorAll(name: string): ArrayLike<Element>;
  getAnimations(): readonly { readonly playState: string }[];
};
declare const Event: new (name: string, options: object) => object;
declare const location: { readonly href: string };
declare const navigator: object;
declare const copied: string;
declare const saved: Blob;
declare const HTMLAnchorElement: { readonly prototype: { click(this: { readonly href: string }): void } };
declare const DataTransfer: new () => { readonly files: object; readonly items: { add(file: object): void } };
declare const File: new (parts: readonly object[], name: string, options?: object) => object;
declare function addEventListener(name: 'copy', listener: (event: never) => void): void;

const WIDE = { width: 1280, height: 800 };
const chromium = await findChromium();
const dir = mkdtempSync(join(tmpdir(), 'hearsay-pages-'));
let browser: Browser;
const tabs: Tab[] = [];
const running = new Set<Running>();

beforeAll(async () => {
  await buildPages();
  if (chromium !== undefined) browser = await openBrowser(chromium);
});
afterEach(async () => {
  for (const tab of tabs.splice(0)) await tab.close();
  for (const one of running) await one.kill();
  running.clear();
});
afterAll(async () => {
  await browser?.close();
  rmSync(dir, { recursive: true, force: true });
});

async function follow(shown: Running | Promise<Shown>): Promise<Shown> {
  const one = 'then' in shown ? await shown : await opened(shown);
  running.add(one);
  return one;
}
const start = (name: string, ...args: string[]): Promise<Shown> => follow(upWithPage(name, ...args));
async function open(url: string): Promise<Tab> {
  const tab = await browser.open(url);
  tabs.push(tab);
  await tab.emulate(WIDE);
  return tab;
}
const choose = async (tab: Tab, field: string, value: string): Promise<void> => {
  await sees(tab, field);
  await tab.run(
    (name, chosen) => {
      const select = document.querySelector(name);
      select.value = chosen;
      select.dispatchEvent(new Event('change', { bubbles: true }));
    },
    field,
    value,
  );
};
/** Somebody opens an invite in a browser profile of their own. */
const befriend = async (tab: Tab, name: string): Promise<Tab> => {
  const friend = await browser.open(await invite(tab), name);
  tabs.push(friend);
  await types(friend, '#answer', name);
  await sees(tab, '.places button', name);
  return friend;
};
const alone = async (tab: Tab): Promise<void> => {
  await clicks(tab, 'Stop practising');
  await sees(tab, '.nobody');
};

test('the page has at most 90 KB, and the licences of all that is in it', () => {
  const file = (name: string): Buffer => readFileSync(builtFile(`src/web/page/${name}`));
  const bytes = ['page.html', 'page.js', 'page.css', 'icon.svg', 'font.woff2'].map(
    (name) => gzipSync(file(name)).length,
  );
  expect(bytes.reduce((sum, one) => sum + one)).toBeLessThan(90 * 1024);
  for (const name of ['preact', 'lean-qr', '@fontsource-variable/atkinson-hyperlegible-next'])
    expect(file('licences.txt').toString()).toMatch(new RegExp(`^${name}$`, 'm'));
});

const inBrowser = (): void => {
  test('a newcomer says something, it goes from friend to friend, and somebody three hops away answers', async () => {
    const tab = await open((await start('Ann')).url);
    await sees(tab, '.explain', '13 people live on this street, and you know 5');
    await types(tab, '#say', 'Is anybody there?');
    await sees(tab, '.explain', 'You told'); // Not always all three: bob may be faster at cat's than we are.
    await sees(tab, '.timeline', 'We’ve never met, but');
    await sees(tab, '.story', 'lou has never met you. It went through ');
    await expectAccessible(tab);
    await clicks(tab, 'Now with a real friend');
    await sees(tab, 'dialog[open] .invite');
    expect(await tab.run(() => location.href)).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/); // The key is not left there.
  });

  test('eight tabs show the same node, and the first and the last can speak', async () => {
    const { url } = await start('Ann');
    for (let count = 0; count < 8; count += 1) await open(url);
    await says(tabs[7]!, 'From the last tab');
    await says(tabs[0]!, 'From the first tab');
    for (const tab of tabs) await sees(tab, '.timeline', 'From the first tab');
  });

  test('one click tells why gus did not hear it, and one more lets him hear the next', async () => {
    const tab = await open((await start('Ann')).url);
    await says(tab, 'Gus will miss this');
    await sees(tab, '.explain', 'gus wants to hear you');
    await clicks(tab, 'gus');
    await sees(tab, '.explain h2', 'gus');
    await expectAccessible(tab);
    await clicks(tab, 'Let gus hear you');
    await sees(tab, '.explain', 'gus became your friend later'); // He listens now.
    await says(tab, 'Welcome, gus');
    await sees(tab, '.explain', 'Welcome, gus');
    await sees(tab, '.explain :is(.has, .plain)', 'gus'); // From us, or from somebody who was faster.
  });

  test('one click tells how far moe is, and one more lets the next message go there', async () => {
    const tab = await open((await start('Ann')).url);
    await sees(tab, '.who[role=button]', 'moe');
    await tab.run(() => {
      const [moe] = [...Array.from(document.querySelectorAll('.who'))].filter(
        ({ textContent }) => textContent === 'moe',
      );
      moe!.dispatchEvent(new Event('click', { bubbles: true }));
    });
    await sees(tab, '.explain', 'moe is 4 steps away. What you say goes 3.');
    await expectAccessible(tab);
    await clicks(tab, 'Let it go 4');
    await sees(tab, '.explain', 'so moe hears you');
  });

  test('two people become friends and talk, from their pages alone', async () => {
    const [ann, bob] = [await open((await start('Ann')).url), await open((await start('Bob')).url)];
    await alone(ann);
    await expectAccessible(ann);
    const page = await invite(ann);
    await expectAccessible(ann);
    await openInvites(bob);
    await types(bob, '#accept', 'hearsay:nonsense');
    await sees(bob, '[role=alert]', 'invite');
    await bob.run(() => (document.querySelector('#accept').value = ''));
    await types(bob, '#accept', page);
    await sees(bob, 'h1', 'Ann'); // The practice is over.
    await sees(ann, 'h1', 'Bob');
    await types(ann, '#say', '<img src=x onerror=alert(1)><b>bold</b>');
    await sees(bob, '.explain h2', '<img src=x onerror=alert(1)><b>bold</b>');
    await sees(ann, '.explain', 'Bob has it');
    await expectAccessible(ann);
    await clicks(ann, 'Friends and theirs');
    await types(ann, '#say', 'For all my friends');
    await sees(ann, '.explain', 'You told Bob');
    await sees(bob, '.places b', '1 new');
    expect(await bob.run(() => document.title)).toBe('(1) Ann: For all my friends');
    await choose(ann, '.rules select', '0');
    await types(ann, '#say', 'Just for me');
    await sees(ann, '[role=alert]', 'Nobody heard that');
    expect([...ann.complaints, ...bob.complaints.filter((text) => !text.includes('409'))]).toEqual([]);
  });

  test('a browser that opens the invite is a friend', async () => {
    const ann = await open((await start('Ann')).url);
    const page = await invite(ann);
    const phone = await open(page);
    await phone.emulate({ width: 360, height: 740, isPhone: true });
    await sees(phone, 'h1', 'Ann wants to talk to you');
    await expectAccessible(phone);
    await types(phone, '#answer', 'अमिताभ श्रीवास्तव बच्चन');
    await sees(phone, '[role=alert]', 'Try a shorter one');
    await types(phone, '#answer', 'Cat 👩‍💻');
    await sees(ann, 'tbody', 'Cat 👩‍💻');
    await sees(phone, '.timeline', 'It comes from Ann’s computer');
    await sees(ann, '[role=log]', 'Cat 👩‍💻 is here');
    await sees(ann, 'body:not(:has(dialog[open]))');
    await types(phone, '#say', 'Hello from my phone');
    await sees(ann, '.explain', 'Hello from my phone');
    await expectAccessible(phone);
    expect(await phone.run(() => document.documentElement.scrollWidth)).toBe(360);
    // Cat opens the same link again, days later. She still sees what was said.
    await phone.close();
    await sees(await open(page), '.timeline', 'Hello from my phone');
  });

  test('a friend sees a photo, and what its author says anew or takes back', async () => {
    const ann = await open((await start('Ann')).url);
    const zoe = await befriend(ann, 'Zoë');
    await ann.run(() => {
      const chosen = new DataTransfer();
      const pixel = 'R0lGODlhAQABAAAAACwAAAAAAQABAAACAkQBADs='; // One pixel, as GIF.
      chosen.items.add(
        new File([Uint8Array.from(atob(pixel), (one) => one.charCodeAt(0))], 'dot.gif', { type: 'image/gif' }),
      );
      const field = document.querySelector('.choose input') as unknown as {
        files: object;
        dispatchEvent(event: object): void;
      };
      field.files = chosen.files;
      field.dispatchEvent(new Event('change', { bubbles: true }));
    });
    await sees(ann, '.chosen', 'dot.gif');
    await types(ann, '#say', 'Luk');
    const size = await zoe.run(async () => {
      for (;;) {
        const { naturalWidth = 0 } = (document.querySelector('.files img') ?? {}) as { naturalWidth?: number };
        if (naturalWidth > 0) return naturalWidth;
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    });
    expect(size).toBe(1);
    await sees(ann, '.timeline time', '✓');
    await expectAccessible(ann);
    await ann.run(() => document.querySelector('#say').focus());
    await ann.press('ArrowUp');
    await types(ann, '#say', 'Look! ');
    await sees(zoe, '.timeline time', 'changed');
    await types(ann, '#say', 'More on https://photos.example/a?b=c, https://photos.example/a?b=c. And http://[nowhere');
    await sees(zoe, '.files a.file', 'Open photos.example');
    expect(
      await zoe.run(() => Array.from(document.querySelectorAll('.files a.file')).map((link) => String(link))),
    ).toEqual(['https://photos.example/a?b=c']);
    await clicks(ann, 'Take it back');
    await sees(ann, '.explain h2', 'Look!');
    await clicks(ann, 'Take it back');
    await sees(zoe, '.quiet', 'Ann is here. Say hello.');
  });

  test('the latest message stays in sight while the line below it grows', async () => {
    const ann = await open((await start('Ann')).url);
    await befriend(ann, 'Zoë');
    for (const [width, height] of [
      [1280, 500],
      [390, 700],
    ] as const) {
      await ann.emulate({ width, height });
      for (let number = 0; number < 12; number += 1) await says(ann, `Line ${number} at ${width}`);
      await ann.press('ArrowUp');
      await sees(ann, '.chosen', 'You are changing what you said.');
      const hiddenPx = await ann.run(() => {
        const [message, line] = ['.timeline li:last-child', '.say'].map((name) => document.querySelector(name));
        return message!.getBoundingClientRect().bottom - line!.getBoundingClientRect().top;
      });
      expect(hiddenPx).toBeLessThanOrEqual(0);
      await ann.press('Escape');
    }
  });

  test('a phone with the link of its user gets the conversations, after a look at the same six digits', async () => {
    const ann = await open((await start('Ann')).url);
    await befriend(ann, 'Zoë');
    await says(ann, 'Before the phone');
    await clicks(ann, 'You: Ann');
    await clicks(ann, 'Add a phone or another computer');
    await sees(ann, '.part .invite');
    await expectAccessible(ann);
    const phone = await browser.open(await ann.run(() => document.querySelector('.part .invite input').value), 'phone');
    tabs.push(phone);
    await sees(ann, '.newcomer', await sees(phone, 'h1.code'));
    await clicks(ann, 'Yes, let it in');
    await sees(phone, '.timeline .text', 'Before the phone');
    await sees(ann, '.part li', 'online');
  });

  test("removing a lost phone offers to end that phone's backup", async () => {
    const ann = await open((await start('Ann')).url);
    await befriend(ann, 'Zoë');
    await says(ann, 'Before the phone');
    await clicks(ann, 'You: Ann');
    await clicks(ann, 'Add a phone or another computer');
    await sees(ann, '.part .invite');
    const phone = await browser.open(await ann.run(() => document.querySelector('.part .invite input').value), 'lost');
    tabs.push(phone);
    await sees(ann, '.newcomer', await sees(phone, 'h1.code'));
    await clicks(ann, 'Yes, let it in');
    await sees(phone, '.timeline .text', 'Before the phone');
    await clicks(phone, 'You: Ann');
    await phone.run(() => void (HTMLAnchorElement.prototype.click = () => undefined));
    await clicks(phone, 'Save a backup');
    await sees(ann, '.backup li', 'End it');
    await ann.run(() =>
      Array.from(document.querySelectorAll('button'))
        .find(({ textContent }) => textContent.includes('I lost it'))!
        .click(),
    );
    await clicks(ann, 'Remove it');
    await sees(ann, 'button:enabled', 'End that backup for good');
    await clicks(ann, 'End that backup for good');
    await sees(ann, '[role=status]', 'That backup gets nothing new.');
  });

  test('a browser that lost everything is back from the file and its six words, under the last name', async () => {
    const ann = await open((await start('Ann')).url);
    const page = await invite(ann);
    const phone = await open(page);
    await types(phone, '#answer', 'Cat');
    await types(phone, '#say', 'Do not lose this');
    await sees(ann, '.timeline', 'Do not lose this');
    await clicks(phone, 'You: Cat');
    await expectAccessible(phone);
    await phone.run(() => (document.querySelector('#name').value = ''));
    await types(phone, '#name', 'Catherine');
    await sees(ann, 'h1', 'Catherine');
    await phone.run(() => {
      const blobs = new Map<string, Blob>();
      const create = URL.createObjectURL.bind(URL);
      URL.createObjectURL = (blob) => {
        const href = create(blob);
        blobs.set(href, blob as Blob);
        return href;
      };
      HTMLAnchorElement.prototype.click = function () {
        Object.assign(globalThis, { saved: blobs.get(this.href) });
      };
    });
    await clicks(phone, 'Save a backup');
    const words = await sees(phone, '.backup b');
    const file = await phone.run(async () => [...new Uint8Array(await saved.arrayBuffer())]);
    await sees(phone, '.backup li', 'End it');
    await expectAccessible(phone);
    await phone.close();
    const next = await browser.open(new URL(page).origin, 'next');
    tabs.push(next);
    await sees(next, '#file');
    await expectAccessible(next);
    await next.run(
      (content, given) => {
        const data = new DataTransfer();
        const bytes = Uint8Array.from(content);
        data.items.add(new File([bytes], 'backup.hearsay'));
        Object.assign(document.querySelector('#file'), { files: data.files });
        document.querySelector('#words').value = given;
      },
      file,
      words.toUpperCase(),
    );
    await clicks(next, 'Bring everything back');
    await sees(next, '.timeline', 'Do not lose this');
    await types(next, '#say', 'I am back');
    await sees(ann, '.timeline', 'I am back');
    expect(await ann.run(() => document.querySelector('h1').textContent)).toBe('Catherine');
    await clicks(next, 'Check your friends');
    await expectAccessible(next);
    await clicks(next, 'My friends are right');
    await sees(next, '.status', '1 friend connected');
  });

  test('whoever opens a used invite can paste another one', async () => {
    const ann = await open((await start('Ann')).url);
    const page = await invite(ann);
    await types(await open(page), '#answer', 'Cat');
    await sees(ann, 'tbody', 'Cat');
    const late = await browser.open(page, 'Dan');
    tabs.push(late);
    await types(late, '#answer', 'Dan');
    await sees(late, '[role=alert]', 'Ask for a new one');
    // Ann is writing to Cat. That must not go to whoever comes meanwhile.
    await focuses(ann, '#say');
    await ann.write('Dear Cat');
    await types(late, '#answer', await invite(ann));
    await sees(ann, '.places button', 'Dan');
    await sees(ann, 'h1', 'Cat');
  });

  test('one link on the page is for as many friends as its user says', async () => {
    const [ann, bob] = [await open((await start('Ann')).url), await open((await start('Bob')).url)];
    const alone = await invite(ann);
    await choose(ann, '#places', '2');
    await sees(ann, '.invite', 'for the first 2 people');
    const link = await invitation(ann);
    expect(link).not.toBe(alone);
    await expectAccessible(ann);
    await types(await open(link), '#answer', 'Cat');
    await sees(ann, 'tbody', 'Cat');
    expect(await invitation(ann)).toBe(link);
    await openInvites(bob);
    await types(bob, '#accept', link);
    await sees(ann, 'tbody', 'Bob');
  });

  test('a friend copies an invite on a page over plain http, and a second tab says that the first is open', async () => {
    const url = await invite(await open((await start('Ann')).url));
    const phone = await open(url);
    await types(phone, '#answer', 'Cat');
    const link = await invite(phone);
    await phone.run(() => {
      // As on a page from another computer.
      Object.defineProperty(globalThis, 'isSecureContext', { value: false });
      Object.defineProperty(navigator, 'clipboard', { value: undefined });
      const keep = ({ clipboardData }: { readonly clipboardData: { getData(type: string): string } }): void =>
        void Object.assign(globalThis, { copied: clipboardData.getData('text/plain') });
      addEventListener('copy', keep);
    });
    // By hand, since a script alone may not copy everywhere.
    await phone.run(() => document.querySelector('.invite .primary').focus());
    await phone.press('Enter');
    await sees(phone, 'button', 'Copied');
    expect(await phone.run(() => copied)).toBe(link);
    const second = await open(new URL(url).origin);
    await sees(second, '[role=alert]', 'hearsay is open in another tab');
    await expectAccessible(second);
    await phone.close();
    await sees(second, '#say');
  });

  test('a message waits for a friend who is away, and both pages go on after a restart', async () => {
    const place = ['--dir', join(dir, 'bob')];
    const bobs = await start('Bob', ...place, '-p', '0');
    const [ann, bob] = [await open((await start('Ann', '--dir', join(dir, 'ann'))).url), await open(bobs.url)];
    await openInvites(bob);
    await types(bob, '#accept', await invite(ann));
    await Promise.all([sees(ann, 'h1', 'Bob'), sees(bob, 'h1', 'Ann')]);
    await bobs.kill('SIGTERM');
    await sees(bob, '.status', 'hearsay has stopped');
    await sees(ann, '.status', 'All your friends are away');
    await types(ann, '#say', 'You missed this');
    await sees(ann, '.explain', 'Bob gets it when back');
    await clicks(ann, 'Friends and theirs');
    await types(ann, '#say', 'And all of you, this');
    await sees(ann, '.explain', 'Bob is away, and gets it when back');
    const { port, hash } = new URL(bobs.url);
    const again = await start('Bob', ...place, '--web', port);
    expect(new URL(again.url).hash).toBe(hash);
    await sees(bob, '.timeline', 'You missed this');
    await sees(ann, '.explain', 'You told Bob');
  });

  test('it works by keyboard alone, and without movement', async () => {
    const tab = await open((await start('Ann')).url);
    await tab.emulate({ ...WIDE, isCalm: true, isDark: true });
    await sees(tab, '.who[role=button]');
    await types(tab, '#say', 'Good evening');
    await sees(tab, '.timeline button', 'Good evening');
    await expectAccessible(tab);
    await tab.run(() => document.activeElement.blur());
    await tab.press('/');
    expect(await tab.run(() => document.activeElement.id)).toBe('say');
    await tab.run(() => document.querySelector('.who[role=button]').focus());
    await tab.press('Enter');
    await sees(tab, '.explain button', 'Back to the message');
    await tab.press('Escape');
    await sees(tab, '.steps', ' you');
    expect(
      await tab.run(() => document.getAnimations().filter(({ playState }) => playState === 'running').length),
    ).toBe(0);
  });

  test('a group has its own messages, and the page tells who is there to get them', async () => {
    const ann = await open((await follow(spawnFixture('tools/web/fixtures/trip', [join(dir, 'trip')]))).url);
    // Not sooner, or the page would make its first invite after the one for the group, and take that away.
    await openInvites(ann);
    await choose(ann, '#place', 'trip');
    const phone = await open(await invitation(ann));
    await types(phone, '#answer', 'Cat');
    await sees(ann, 'tbody', 'Cat'); // The dialog closes.
    await types(ann, '#say', 'I have the tickets');
    await sees(ann, '.explain', 'Cat has it');
    await sees(phone, 'main', 'Ann wrote it in trip');
    await types(phone, '#say', 'And I the map');
    await sees(ann, '.explain', 'And I the map');
    await sees(ann, '.explain', 'Cat wrote it in trip');
    // Now the group has another member, so its link is one for any member, and is made on request.
    await clicks(ann, 'Invite a friend');
    await sees(ann, 'dialog[open] label', 'Other members can let them in while I am away');
    await clicks(ann, 'Make the link');
    expect(parseInvite(await invitation(ann), 0).group).toBeDefined();
    await expectAccessible(ann);
    await ann.press('Escape');
    await phone.run(() => document.querySelector('.who[role=button]').focus());
    await phone.press('Enter');
    await sees(phone, '.explain', 'Nobody can remove Ann from trip.');
    await ann.run(() => document.querySelector('.who[role=button]').focus());
    await ann.press('Enter');
    await clicks(ann, 'Hide what Cat says here, on all your devices');
    await clicks(ann, 'Show what Cat says again');
    await clicks(ann, 'Remove Cat from trip');
    await sees(ann, '.explain', 'Cat keeps what is there, and reads nothing new.');
    await expectAccessible(ann);
    await clicks(ann, 'Remove Cat');
    await sees(ann, '.stage', 'Nobody else is in yet.');
  });

  test('two people change roles, take over, hand over, and the owner is asked for a successor', async () => {
    const ann = await open((await start('Ann', '--dir', join(dir, 'roles'))).url);
    const bob = await befriend(ann, 'Bob');
    const looksAtTheOther = async (tab: Tab): Promise<void> => {
      await sees(tab, '.who[role=button]');
      await focuses(tab, '.who[role=button]');
      await tab.press('Enter');
    };
    const opensYou = (tab: Tab, name: string): Promise<void> => clicks(tab, `You: ${name}`);
    await looksAtTheOther(ann);
    await clicks(ann, 'Let Bob only read');
    await sees(ann, '.explain', 'Bob can only read.');
    await sees(bob, '#say[readonly]');
    await expectAccessible(ann);
    await clicks(ann, 'Make Bob an admin');
    await sees(bob, '#say:not([readonly])');
    await looksAtTheOther(bob);
    await sees(bob, '.explain', 'Nobody can remove Ann');

    await opensYou(bob, 'Bob');
    await clicks(bob, 'Offer to carry on as the owner');
    await clicks(bob, 'Yes, do it');
    await sees(ann, 'summary', 'Bob offers to carry on as the owner');
    await ann.run(() => document.querySelector('.timeline summary').click());
    await expectAccessible(ann);
    await clicks(ann, 'Accept Bob as the owner');
    await clicks(ann, 'Yes, do it');
    await sees(ann, '.explain', 'Bob owns the group.');
    await clicks(bob, 'Hand the group over to Ann');
    await clicks(bob, 'Yes, do it');
    await sees(ann, '.explain', 'Bob is an admin.');

    await opensYou(ann, 'Ann');
    await clicks(ann, 'Let only admins invite');
    await sees(ann, 'dialog[open]', 'Only the owner and the admins can invite.');
    await sees(ann, 'dialog[open]', 'Who owns it if you leave?');
    await clicks(ann, 'Leave it');
    await expectAccessible(ann);
    await clicks(ann, 'Yes, leave for good');
    // A conversation without a name goes with its last other member.
    await sees(bob, '.timeline:not(:has(.places))');
  });

  test('a takeover asks once more while a member other than the owner is away', async () => {
    const anns = await follow(spawnFixture('tools/web/fixtures/trip', [join(dir, 'takeover')]));
    const ann = await open(anns.url);
    const joins = async (name: string): Promise<Tab> => {
      const tab = await browser.open(await invitation(ann), `${name} of the takeover`);
      await types(tab, '#answer', name);
      await sees(ann, 'li', `${name} is a member`);
      await sees(tab, 'li', 'Ann owns the group');
      return tab;
    };
    await openInvites(ann);
    await choose(ann, '#place', 'trip');
    await (await joins('Cat')).close();
    await clicks(ann, 'Invite a friend');
    await clicks(ann, 'Make the link');
    const bob = await joins('Bob');
    tabs.push(bob);
    await clicks(bob, 'You: Bob');
    await sees(bob, 'dialog[open]', 'Cat is a member');
    await anns.kill('SIGTERM');
    await sees(bob, '.status', 'away');
    await clicks(bob, 'Offer to carry on as the owner');
    await clicks(bob, 'Yes, do it');
    await sees(bob, '[role=alert]', 'Cat is away. If the owner changes now');
    await clicks(bob, 'Yes, do it');
    await sees(bob, 'dialog[open]', 'You own the group');
  });

  test('a conversation without roles is upgraded after a warning, and then has an owner', async () => {
    const ann = await open((await follow(spawnFixture('tools/web/fixtures/trip', [join(dir, 'upgrade'), 'v2']))).url);
    await openInvites(ann);
    await choose(ann, '#place', 'trip');
    const bob = await browser.open(await invitation(ann), 'Bob');
    tabs.push(bob);
    await types(bob, '#answer', 'Bob');
    await sees(ann, 'dialog[aria-labelledby=invite]:not([open])');
    await sees(ann, '.stage', 'Bob');
    await clicks(ann, 'You: Ann');
    await clicks(ann, 'Upgrade this conversation');
    await sees(ann, 'dialog[open]', 'a friend who has not heard of the upgrade yet');
    await clicks(ann, 'Yes, do it');
    await sees(ann, 'dialog[open]', 'You own the group');
  });

  test('one checkbox invites a guest who is no friend, and another ends a friendship with a removal', async () => {
    const home = join(dir, 'guests');
    const ann = await open((await follow(spawnFixture('tools/web/fixtures/trip', [home]))).url);
    const relations = async (): Promise<string[]> => {
      const { output } = await run(['pals', 'list', '--json', '--dir', home]);
      return output.map((line) => (JSON.parse(line) as { relation: string }).relation);
    };
    const toggle = async (label: string): Promise<void> => {
      await sees(ann, 'label', label);
      await ann.run(
        (text) =>
          Array.from(document.querySelectorAll('label'))
            .find(({ textContent }) => textContent.includes(text))!
            .click(),
        label,
      );
    };
    const arrives = async (name: string): Promise<void> => {
      const tab = await browser.open(await invitation(ann), name);
      tabs.push(tab);
      await types(tab, '#answer', name);
      await sees(ann, 'dialog[aria-labelledby=invite]:not([open])'); // The link is used up.
      await sees(ann, '.stage', name);
      await types(tab, '#say', `I am ${name}`);
      await sees(ann, '.explain', `${name} wrote it in trip`);
    };
    const beginsToRemove = async (name: string): Promise<string> => {
      await sees(ann, '.who[role=button]', name);
      await ann.run(
        (text) =>
          Array.from(document.querySelectorAll('.who[role=button]'))
            .find(({ textContent }) => textContent.includes(text))!
            .focus(),
        name,
      );
      await ann.press('Enter');
      await clicks(ann, `Remove ${name} from trip`);
      return sees(ann, '.explain', `${name} keeps what is there`);
    };
    await openInvites(ann);
    await choose(ann, '#place', 'trip');
    await toggle('Make them my friends, too');
    await sees(ann, '.invite', 'A browser is enough.');
    await arrives('Gus');
    expect(await relations()).toEqual([]);
    expect(await beginsToRemove('Gus')).not.toContain('Also end our friendship');
    await clicks(ann, 'Remove Gus');
    await sees(ann, '.stage', 'Nobody else is in yet.');

    await openInvites(ann);
    await toggle('Make them my friends, too');
    await sees(ann, '.invite', 'A browser is enough, and you are friends.');
    await arrives('Fay');
    expect(await relations()).toEqual([expect.stringMatching(/^(mutual|target)$/)]);
    await beginsToRemove('Fay');
    await toggle('Also end our friendship');
    await expectAccessible(ann);
    await clicks(ann, 'Remove Fay');
    await sees(ann, '.stage', 'Nobody else is in yet.');
    await sees(ann, '.explain', 'Fay wrote it in trip'); // The removal has returned.
    expect((await relations()).filter((relation) => relation !== 'leeche')).toEqual([]);
  });

  test('what docs/extensions/command/web-ui.md says shows an app, and a page for friends', async () => {
    const guide = readFileSync(new URL('../../../docs/extensions/command/web-ui.md', import.meta.url), 'utf8');
    const recipes = [...guide.matchAll(/^```js\n(.*?)^```$/gms)].map(([, code = '']) => code);
    recipes.push(`
import { createNode, wsTransport } from 'hearsay';
import { friendPage, showPage } from 'hearsay/web';
const node = await createNode({ dir: './bob', name: 'Bob', transports: [wsTransport({ page: friendPage })] });
console.log('Open ' + (await showPage(node)).url);`);
    const pages: Tab[] = [];
    for (const [i, recipe] of recipes.entries()) {
      writeFileSync(builtFile(`recipe-${i}.js`), recipe);
      pages.push(await open((await follow(spawnModule(`recipe-${i}.js`, [], dir))).url));
    }
    const [notes, talk] = pages as [Tab, Tab];
    await types(notes, '#say', 'We are out of milk');
    await sees(notes, '.explain', 'We are out of milk');
    expect(await invite(notes)).toMatch(/^hearsay:invite/);
    expect(await invite(talk)).toMatch(/^http:.*#hearsay:invite/);
  });

  test('a port in use for the page is explained with the option that chooses it', async () => {
    const { port } = new URL((await start('Ann')).url);
    const bob = spawnModule('src/tools/cli/bin.js', ['up', '--web', port, '--host-alias', 'localhost']);
    expect(await bob.ended).toEqual({ code: 1, signal: null });
    expect(bob.errors).toContain(`${port} is in use. Choose another port for --web.`);
  });

  test('without its key the page says where to find it', async () => {
    const { url } = await start('Ann');
    const tab = await open(new URL('/', url).href);
    await sees(tab, 'h1', 'This page needs its key');
    await expectAccessible(tab);
    await types(tab, 'input', url);
    await sees(tab, '#say');
  });
};

if (chromium !== undefined) describe('in a browser', inBrowser);
else test.skip('needs a Chromium that starts on this machine', () => undefined);
