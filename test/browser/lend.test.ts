/** examples/lend, used by people who are never online together. `SCREENSHOTS=<folder>` saves each screen. */
import { writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { DRAWINGS } from '../../examples/phones/drawings.ts';
import { expectAccessible } from '../tools/web/support.ts';
import { pause, until } from '../support/until.ts';
import { findChromium, type Tab } from './chromium.ts';
import { lendFiles } from './lend-files.ts';
import { enter, find, openSite, PHONE, press, type Site } from './shared-page.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const ARABIC = 'شكرا!';

interface Element {
  readonly href: string;
  decode(): Promise<void>;
  readonly textContent: string;
  readonly scrollWidth: number;
  readonly clientWidth: number;
  files: unknown;
  dispatchEvent(event: Event): void;
}
declare const document: { querySelectorAll(selector: string): Iterable<Element> };
declare const navigator: { readonly serviceWorker: { readonly ready: Promise<unknown> } };
declare const localStorage: Readonly<Record<string, string>>;
declare const screens: ReadonlySet<string>;
declare const indexedDB: { databases(): Promise<unknown> };
declare const Image: new () => { src: string; decode(): Promise<void> };
declare const DataTransfer: new () => { readonly items: { add(file: File): void }; readonly files: unknown };
declare const OffscreenCanvas: new (
  width: number,
  height: number,
) => {
  getContext(kind: '2d'): {
    drawImage(image: object, x: 0, y: 0): void;
    getImageData(...area: number[]): { data: Uint8Array };
  };
  convertToBlob(): Promise<Blob>;
};

const chromium = await findChromium();
let site: Site;
let [ann, bob, cat] = [] as unknown as [Tab, Tab, Tab];

/** A person with a browser of their own, whose tab shows another page. */
async function person(name: string): Promise<Tab> {
  const tab = await site.browser.open(`${site.url}away`, name);
  await tab.emulate(PHONE);
  return tab;
}

/** Opens the page, does `work`, and leaves as soon as the page says that its tab may be closed. */
async function visit<T>(tab: Tab, work: () => Promise<T>, url = site.url): Promise<T> {
  await tab.load(`location.replace(${JSON.stringify(url)})`);
  await find(tab, 'main');
  const result = await work();
  await find(tab, '.status', 'All sent');
  await tab.load("location.replace('away')");
  await find(tab, '#away');
  return result;
}

const go = (tab: Tab, screen: string): Promise<void> => press(tab, screen, 'nav');
const closed = (tab: Tab): Promise<unknown> => find(tab, 'body:not(:has(dialog))');
const dismiss = (tab: Tab): Promise<unknown> => tab.press('Escape').then(() => closed(tab));
const texts = (tab: Tab, selector: string): Promise<string[]> =>
  tab.run((query) => Array.from(document.querySelectorAll(query), ({ textContent }) => textContent), selector);

async function offer(tab: Tab, what: string, photo?: string, note = '', audience?: string): Promise<void> {
  const choose = async (svg: string): Promise<void> => {
    const [image, canvas, chosen] = [new Image(), new OffscreenCanvas(1600, 1200), new DataTransfer()];
    image.src = `data:image/svg+xml,${encodeURIComponent(svg)}`;
    await image.decode();
    canvas.getContext('2d').drawImage(image, 0, 0);
    chosen.items.add(new File([await canvas.convertToBlob()], 'photo.png'));
    for (const input of document.querySelectorAll('[type=file]')) {
      input.files = chosen.files;
      input.dispatchEvent(new Event('change', { bubbles: true }));
    }
  };
  await go(tab, 'Lend');
  await press(tab, 'Offer something');
  await find(tab, 'textarea', '', 'focus');
  await tab.write(note);
  if (photo !== undefined) await tab.run(choose, photo).then(() => find(tab, '.picker img'));
  if (audience !== undefined) await find(tab, '.choice', audience, 'click');
  await find(tab, 'dialog .main:enabled');
  await enter(tab, '[name=what]', what);
  await closed(tab);
}

async function invite(tab: Tab, screen?: string): Promise<string> {
  await go(tab, 'Friends');
  await press(tab, 'Invite');
  const { text } = await find(tab, 'input[readonly]');
  await find(tab, '.qr[width]');
  if (screen !== undefined) await expectUsable(tab, screen);
  await dismiss(tab);
  return text;
}

async function restore(tab: Tab, bytes: number[], words: string, problem?: string): Promise<void> {
  await press(tab, 'Restore a backup');
  await find(tab, '[type=file]');
  await tab.run((content) => {
    const chosen = new DataTransfer();
    chosen.items.add(new File([new Uint8Array(content)], 'lend.hearsay'));
    for (const input of document.querySelectorAll('[type=file]')) {
      input.files = chosen.files;
      input.dispatchEvent(new Event('change', { bubbles: true }));
    }
  }, bytes);
  await enter(tab, '[name=words]', words);
  if (problem === undefined) return;
  await find(tab, 'dialog .problem', problem);
  if (bytes.length === 3) await expectUsable(tab, 'restore');
  await dismiss(tab);
}

/** Checks the screen with axe, and that nothing is wider than a phone. */
async function expectUsable(tab: Tab, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  const tooWide = (): number =>
    [...document.querySelectorAll('html, dialog, button')].filter((one) => one.scrollWidth > one.clientWidth).length;
  for (const width of [320, PHONE.width])
    for (const isDark of [true, false]) {
      await tab.emulate({ ...PHONE, width, isDark });
      if (folder)
        writeFileSync(`${folder}/${name}-${width}-${isDark ? 'dark' : 'light'}.png`, await tab.picture('png'));
      expect({ name, width, tooWide: await tab.run(tooWide) }).toEqual({ name, width, tooWide: 0 });
      if (isDark === (width === 320)) await expectAccessible(tab);
    }
}

(chromium === undefined ? describe.skip : describe)('the page for lending', () => {
  beforeAll(async () => {
    site = await openSite(chromium!);
    for (const [path, content] of await lendFiles(site.relay.url)) site.files.set(path, content);
    site.files.set('/away', '<!doctype html><p id="away">Away</p>');
    [ann, bob, cat] = [await person('Ann'), await person('Bob'), await person('Cat')];
  });
  afterAll(() => site.close());

  // Each test goes on from the one before it.
  test('an offer with a photo reaches a friend of a friend, after two invites', async () => {
    const forBob = await visit(ann, async () => {
      await find(ann, '.welcome');
      await expectUsable(ann, 'welcome');
      await enter(ann, '.welcome input', 'Ann');
      await find(ann, '.empty');
      await find(ann, '.status', 'Ready for your first friend');
      await expectUsable(ann, 'empty');
      await offer(ann, 'Tent for two', DRAWINGS.tent, 'Dry, and up in five minutes. Pegs are in the bag.');
      await offer(ann, 'Step ladder', DRAWINGS.ladder);
      await offer(ann, 'Cordless drill', DRAWINGS.drill);
      await expectUsable(ann, 'mine');
      return invite(ann, 'invite');
    });
    const accept = async (tab: Tab, name: string): Promise<void> => {
      await enter(tab, '.welcome input', name);
      await find(tab, 'dialog h2', 'You are invited');
      await find(tab, 'dialog b', tab === bob ? 'Ann' : 'Bob');
      if (tab === bob) await expectUsable(bob, 'invited');
      if (tab === bob) await press(tab, 'Become friends');
      // Cat reloads before her node can have saved the link.
      else await tab.load("document.querySelector('dialog .main').click(), document.body.remove(), location.reload()");
      await go(tab, 'Friends');
      await find(tab, '.entry');
    };
    const join = async (): Promise<string> => {
      await accept(bob, 'Bob');
      await expectUsable(bob, 'waiting');
      await offer(bob, 'City bike', DRAWINGS.bike);
      return invite(bob);
    };
    const forCat = await visit(bob, join, forBob);
    await visit(cat, () => accept(cat, 'Cat'), forCat);
    await visit(ann, async () => (await go(ann, 'Friends'), find(ann, '.entry')));
    await visit(bob, async () => {
      await go(bob, 'Borrow');
      await find(bob, '.cards li:nth-child(3)');
      expect(await texts(bob, '.card .faint')).toEqual(['Ann', 'Ann', 'Ann']);
    });
    await visit(cat, async () => {
      await go(cat, 'Borrow');
      await find(cat, '.cards li:nth-child(4) img');
      expect((await texts(cat, '.card .faint')).sort()).toEqual([
        'Ann, via Bob',
        'Ann, via Bob',
        'Ann, via Bob',
        'Bob',
      ]);
    });
  });

  test('a returning user sees placeholders while the page starts, and never an empty list', async () => {
    const record = `<script>
      globalThis.screens = new Set();
      new MutationObserver(() => {
        for (const { className } of document.querySelectorAll('.placeholders, .empty, .cards')) screens.add(className);
      }).observe(document, { childList: true, subtree: true });
    </script>`;
    const page = new TextDecoder().decode(site.files.get('/') as Uint8Array);
    site.files.set('/recorded.html', page.replace('<script', `${record}<script`));
    const shown = (): Promise<string[]> => find(cat, '.card').then(() => cat.run(() => [...screens]));
    expect(await visit(cat, shown, `${site.url}recorded.html`)).toEqual(['placeholders', 'cards']);
  });

  test('a private answer passes a friend who cannot read it, and text that looks like markup stays text', async () => {
    await visit(cat, async () => {
      await press(cat, 'Tent for two');
      await enter(cat, '[aria-label=Message]', 'Hello Ann! May I have it on Friday?');
      await find(cat, '.lines .faint', 'On its way');
      await expectUsable(cat, 'offer');
    });
    await visit(bob, async () => (await go(bob, 'Chats'), find(bob, '.empty h2', 'No chats yet')));
    await visit(ann, async () => {
      await find(ann, 'nav .count', '1');
      await go(ann, 'Chats');
      await expectUsable(ann, 'chats');
      await press(ann, 'Cat: Tent for two');
      await enter(ann, '[aria-label=Message]', 'Of course. Come by after six.');
      await find(ann, '.mine .faint', 'On its way');
      await expectUsable(ann, 'chat');
      await dismiss(ann);
      await go(ann, 'Lend');
      await press(ann, 'Step ladder');
      await find(ann, '.choice', 'It is taken', 'click');
      await expectUsable(ann, 'editor');
      await press(ann, 'Save');
      await closed(ann);
    });
    await visit(bob, async () => (await go(bob, 'Borrow'), find(bob, '.taken b', 'Step ladder')));
    await visit(cat, async () => {
      await find(cat, '.taken b', 'Step ladder');
      await find(cat, 'nav .count', '1');
      await find(cat, '.status', 'All sent');
      await expectUsable(cat, 'borrow');
      await press(cat, 'Tent for two');
      await find(cat, '.lines p', 'Of course.');
      await enter(cat, '[aria-label=Message]', MARKUP);
      await find(cat, '.lines p', MARKUP);
      await dismiss(cat);
      await offer(cat, MARKUP, undefined, '<script>alert(1)</script>');
    });
    await visit(bob, () => find(bob, '.card b', MARKUP));
    await visit(ann, async () => {
      await go(ann, 'Borrow');
      await find(ann, '.card b', MARKUP);
      await expectUsable(ann, 'markup');
      await press(ann, MARKUP);
      await find(ann, 'dialog p', '<script>');
      expect(await texts(ann, 'dialog img, dialog script')).toEqual([]);
      await dismiss(ann);
      await go(ann, 'Chats');
      await find(ann, '.entry .faint', MARKUP);
    });
  });

  test('each offer keeps its own audience through an edit, and a withdrawal reaches everybody', async () => {
    await visit(ann, async () => {
      await go(ann, 'Friends');
      await press(ann, 'Bob');
      await find(ann, '.choice', 'Family', 'click');
      await find(ann, '.choice:has(:checked)', 'Family');
      await expectUsable(ann, 'friend');
      await dismiss(ann);
      await expectUsable(ann, 'friends');
      await offer(ann, 'Our car', undefined, '', 'Only Family');
      await find(ann, '.status', 'All sent');
      await expectUsable(ann, 'audiences');
      await offer(ann, 'Flat keys', undefined, '', 'My friends');
      await press(ann, 'Flat keys');
      await find(ann, '.choice:has(:checked)', 'My friends');
      await find(ann, '.choice', 'It is taken', 'click');
      await expectUsable(ann, 'audience');
      await press(ann, 'Save');
      await closed(ann);
      await find(ann, '.taken .audience', 'My friends');
      await find(ann, '.card:not(.taken) .audience', 'Only Family');
      await press(ann, 'Tent for two');
      await press(ann, 'Withdraw');
      await closed(ann);
    });
    const without = (count: number): string => `.cards li:nth-child(${count}):last-child`;
    await visit(
      bob,
      async () => (
        await find(bob, '.card b', 'Our car'),
        await find(bob, '.taken b', 'Flat keys'),
        find(bob, without(5))
      ),
    );
    await visit(cat, async () => {
      await go(cat, 'Borrow');
      await find(cat, without(3));
      expect((await texts(cat, '.card b')).sort()).toEqual(['City bike', 'Cordless drill', 'Step ladder']);
      await go(cat, 'Chats');
      await press(cat, 'Ann: Tent for two');
      await find(cat, '.notice', 'This is no longer on offer.');
    });
  });

  test('blocking a stranger hides their offers, and a broken link says so', async () => {
    await visit(cat, async () => {
      await go(cat, 'Borrow');
      await press(cat, 'Cordless drill');
      await press(cat, 'Block this person');
      await find(cat, '.cards li:only-child b', 'City bike');
      await go(cat, 'Friends');
      await press(cat, 'Unblock one person');
      await press(cat, 'I have a link');
      await enter(cat, 'dialog input', 'hearsay:invite?v=1&i=cut');
      await find(cat, '.problem', 'This link does not work.');
    });
  });

  test('an inviter who is removed in another tab before answering stays removed', async () => {
    const url = await visit(cat, () => invite(cat));
    const first = await site.browser.open(site.url);
    await enter(first, '.welcome input', 'Eve');
    await find(first, '.status', 'Ready for your first friend');
    const second = await site.browser.open(url);
    await press(second, 'Become friends');
    await find(second, '.entry');
    // From here on another device can remove the inviter, whom the page's copy of the link would add again.
    await until(() => second.run(() => localStorage['lend-accepted'] === '[]'), pause);
    await go(first, 'Friends');
    await find(first, '.entry', '', 'click');
    await press(first, 'Remove friend');
    await press(first, 'Really remove?');
    await find(second, 'main:not(:has(.entry))');
    await until(() => first.run(() => (localStorage['lend-accepted'] ?? '[]') === '[]'), pause);
    await first.close();
    await find(second, 'main:not(:has(.notice))');
    await find(second, '.problem', 'Lend has stopped waiting for an invite.');
    await second.reload();
    await find(second, '.status', 'Ready for your first friend');
    await second.close();
  });

  test('Back closes a sheet, and leaves the page if none is open', async () => {
    await visit(bob, async () => {
      await press(bob, 'Our car');
      await find(bob, 'dialog');
      await bob.load('history.back()');
      await find(bob, 'body:not(:has(dialog)) .card');
    });
    const tab = await person('Dan');
    await tab.load(`location.assign('${site.url}')`);
    await press(tab, 'Restore a backup');
    await find(tab, 'dialog');
    await dismiss(tab);
    await tab.load('history.back()');
    await find(tab, '#away');
    await tab.close();
  });

  test('a transparent picture gets a white ground, and Arabic runs from right to left', async () => {
    await visit(ann, async () => {
      await offer(ann, 'Glass', '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>', ARABIC);
      await find(ann, '.card b', 'Glass');
      const corner = await ann.run(async () => {
        const [image] = document.querySelectorAll('.card img');
        const context = new OffscreenCanvas(1, 1).getContext('2d');
        await image!.decode();
        context.drawImage(image!, 0, 0);
        return [...context.getImageData(0, 0, 1, 1).data];
      });
      expect(corner).toEqual([255, 255, 255, 255]);
    });
    await visit(bob, async () => {
      await press(bob, 'Glass');
      await find(bob, 'dialog p:dir(rtl)', ARABIC);
      await enter(bob, '[aria-label=Message]', ARABIC);
      await find(bob, '.lines p:dir(rtl)', ARABIC);
    });
  });

  test('a borrower and a lender become friends once each has added the other', async () => {
    await visit(cat, async () => {
      await press(cat, 'Glass');
      await press(cat, 'Add as a friend');
      await find(cat, '.lines .faint', 'On its way');
    });
    await visit(ann, async () => {
      await go(ann, 'Chats');
      await press(ann, 'Cat: Glass');
      await press(ann, 'Add as a friend');
      await find(ann, '.lines .faint', 'On its way');
    });
    await visit(cat, async () => (await go(cat, 'Friends'), find(cat, '.entry b', 'Ann')));
    await visit(ann, async () => (await go(ann, 'Friends'), find(ann, '.entry b', 'Cat')));
    await visit(cat, () => find(cat, '.card b', 'Flat keys'));
  });

  test('the newest backup brings later offers and chats to a new phone, and a failed restore loses nothing', async () => {
    const backup = await visit(ann, async () => {
      await go(ann, 'Me');
      await press(ann, 'Make a backup');
      await find(ann, '.secret');
      await dismiss(ann);
      await press(ann, 'Make a backup');
      const { text: words } = await find(ann, '.secret');
      await expectUsable(ann, 'backup');
      const bytes = await ann.run(async () => {
        const [link] = document.querySelectorAll('a[download]');
        return [...new Uint8Array(await (await fetch(link!.href)).arrayBuffer())];
      });
      await dismiss(ann);
      await press(ann, 'End older backups');
      await press(ann, 'End older backups', 'dialog');
      await find(ann, 'body:not(:has(dialog)) .actions button:only-child', 'Make a backup');
      await offer(ann, 'Canoe');
      return { words, bytes };
    });
    const say = async (tab: Tab, text: string): Promise<void> => {
      await enter(tab, '[aria-label=Message]', text);
      await find(tab, '.lines p', text);
      await dismiss(tab);
    };
    const answer = async (tab: Tab, chat: string, last: string, text: string): Promise<void> => {
      await go(tab, 'Chats');
      await press(tab, chat);
      await find(tab, '.lines p', last);
      await say(tab, text);
    };
    await visit(bob, () => press(bob, 'Canoe').then(() => say(bob, 'On Sunday?')));
    await visit(ann, () => answer(ann, 'Bob: Canoe', 'On Sunday?', 'Gladly'));
    ann = await person('Ann');
    const stored = (): Promise<unknown> => ann.run(async () => [{ ...localStorage }, await indexedDB.databases()]);
    await visit(ann, async () => {
      await enter(ann, '.welcome input', 'Somebody');
      await offer(ann, 'Kite');
      await go(ann, 'Me');
      await restore(ann, backup.bytes, backup.words, 'You have friends or offers here');
      await go(ann, 'Lend');
      await press(ann, 'Kite');
      await press(ann, 'Withdraw');
      await closed(ann);
      await go(ann, 'Me');
      // The page saves that the relay sends no pushes, but only once its service worker is active.
      await until(() => ann.run(() => 'hearsay-notifications/"lend"' in localStorage), pause);
      const before = await stored();
      await restore(ann, backup.bytes, 'zoo '.repeat(6), 'These words do not open');
      await restore(ann, [1, 2, 3], backup.words, 'This file is no backup');
      await restore(ann, backup.bytes.slice(0, -1), backup.words, 'This file is no backup');
      expect(await stored()).toEqual(before);
      await restore(ann, backup.bytes, backup.words);
      await find(ann, '.notice', 'Your backup of');
      await expectUsable(ann, 'me');
      await press(ann, 'Remove');
      await press(ann, 'Remove the device');
      await find(ann, 'body:not(:has(dialog)) .list li:only-child');
      await go(ann, 'Lend');
      await find(ann, '.card b', 'Our car');
      await press(ann, 'Canoe');
      await press(ann, 'Withdraw');
      await closed(ann);
      await answer(ann, 'Bob: Canoe', 'Gladly', 'It is yours');
      await offer(ann, 'Sledge');
      await go(ann, 'Friends');
      await find(ann, '.notice', 'Some friends have not answered');
    });
    await visit(bob, async () => {
      await find(bob, '.card', 'SledgeAnn');
      await until(async () => !(await texts(bob, '.card b')).includes('Canoe'), pause);
      await answer(bob, 'Ann: Canoe', 'It is yours', 'Thank you');
    });
    await visit(ann, () => answer(ann, 'Bob: Canoe', 'Thank you', 'Have fun'));
  });

  test('a second device gets the name, the friends and the offers, once the first has said yes', async () => {
    const laptop = await person('Cat');
    const ask = async (): Promise<void> => {
      await press(cat, 'Link another device');
      const { text: url } = await find(cat, 'input[readonly]');
      await laptop.load(`location.replace('${url}')`);
      await find(laptop, 'dialog input', url.slice(url.indexOf('#') + 1));
      await press(laptop, 'Join', 'dialog');
      await find(cat, '.secret', (await find(laptop, '.secret')).text);
    };
    await visit(cat, async () => {
      await go(cat, 'Me');
      await ask();
      await press(cat, 'No', 'dialog');
      await find(laptop, '.problem', 'Your other device said no');
      await ask();
      await press(cat, 'Yes, it is mine');
      await find(cat, '.list button', 'Remove');
      await go(laptop, 'Friends');
      await find(laptop, '.list li:nth-child(2) .entry');
      // A name comes from the friend.
      const withOthers = async (cause: unknown): Promise<never> => {
        const pages = await Promise.all([bob, cat].map(async (tab) => [await texts(tab, 'body'), tab.complaints]));
        throw new Error(`Bob's and Cat's pages: ${JSON.stringify([pages, laptop.complaints])}`, { cause });
      };
      await visit(bob, () => find(laptop, '.entry b', 'Bob').catch(withOthers));
      await go(laptop, 'Lend');
      await find(laptop, '.card b', MARKUP);
      expect(await laptop.run(() => localStorage['lend-name'])).toBe('Cat');
    });
    await laptop.close();
  });

  test('the page starts without the host and the relay, and sends an offer later', async () => {
    await visit(bob, () => bob.run(async () => void (await navigator.serviceWorker.ready)));
    for (const path of site.files.keys()) if (!/away|font/.test(path)) site.files.delete(path);
    await visit(bob, () =>
      site.withoutRelay(async () => {
        await bob.reload();
        await find(bob, '.card b', 'Our car');
        await offer(bob, 'Cake tin');
        await find(bob, '.status', 'Not sent yet');
        await expectUsable(bob, 'offline');
      }),
    );
    await visit(ann, () => find(ann, '.card b', 'Cake tin'));
    // Chromium logs each dial and request that fails.
    const complaints = [ann, bob, cat].flatMap((tab) => tab.complaints);
    expect(complaints.filter((line) => !/^WebSocket|fetching the script/.test(line))).toEqual([]);
  });
});
