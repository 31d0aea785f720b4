/**
 * Crosses each call that waits with four events. In each cell the call completes, if only later, or reports no success,
 * and the caller's last words reach the others. Cells that need a page run in Chromium, the rest on a virtual clock.
 */
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { HearsayError } from '../../src/index.ts';
import type { SharedPage } from '../../src/integrations/share/index.ts';
import { Family, type Storage } from '../extensions/groups/invites/personal/family.ts';
import { notesAt, wrongBy } from '../extensions/groups/support/notes.ts';
import '../support/cheap-scrypt.ts';
import { pause, until } from '../support/until.ts';
import { findChromium, type Tab } from './chromium.ts';
import { add, founder, ids, join, linkFor, openFamilySite, roles, says, shows, underPeople } from './family-page.ts';
import { find, press, type Site } from './shared-page.ts';

declare const page: SharedPage;
declare const list: { add(id: string): void };

const EVENTS = ['the process or page ends', 'the clock is wrong', 'edits are held', 'the relay is away'] as const;
type Event = (typeof EVENTS)[number];
/** `unsettled`: the process has ended before the call did. */
type Outcome = 'completes' | 'unsettled' | HearsayError['code'];
type Cell = Outcome | ((site: Site) => Promise<void>);

const TABLE: Record<keyof typeof CALLS | 'startAfresh', readonly [Cell, Cell, Cell, Cell]> = {
  remove: [removalOutlastsPage, 'completes', 'completes', 'completes'],
  setRole: [demotionOutlastsPage, 'completes', 'completes', 'completes'],
  leave: ['unsettled', 'completes', 'completes', 'completes'],
  invite: ['unsettled', 'HEARSAY_CLOCK_SKEW', 'completes', 'HEARSAY_UNREACHABLE'],
  'me.remove': ['unsettled', 'completes', 'completes', 'completes'],
  'me.backup': ['unsettled', 'completes', 'completes', 'completes'],
  startAfresh: [freshStartOutlastsPage, freshStartInWrongYear, freshStartAfterEdits, freshStartWithoutRelay],
};

const WORDS = 'The key is under the pot';

interface Cast {
  readonly family: Family;
  readonly ann: Storage;
  readonly phone: Storage;
  readonly bob: Storage;
  readonly cat: Storage;
}

/** Each makes its call, and resolves with the check of its effect, which runs once all is well again. */
const CALLS = {
  async remove({ ann, cat }: Cast) {
    await ann.board.remove(ann.person('Bob').id);
    return async () => expect(await cat.visit(async () => cat.names)).toEqual(['Ann', 'Cat']);
  },
  async setRole({ ann, cat }: Cast) {
    await ann.board.setRole(ann.person('Bob').id, 'reader', { force: true });
    return async () => expect(await cat.visit(async () => cat.person('Bob').role)).toBe('reader');
  },
  async leave({ bob, cat }: Cast) {
    await bob.board.leave();
    // His personal link stays.
    return async () => expect(await cat.visit(async () => cat.person('Bob').devices)).not.toContain(bob.identity.id);
  },
  async invite({ family, ann }: Cast) {
    const link = await ann.board.invite({ for: 'Dan' });
    return async () => expect(await noteAt(family, await family.opener(link))).toBe(WORDS);
  },
  async 'me.remove'({ ann, phone, cat }: Cast) {
    await ann.node.me.remove(phone.identity.id);
    return async () => expect(await cat.visit(async () => cat.person('Ann').devices)).toEqual([ann.identity.id]);
  },
  async 'me.backup'({ family, ann }: Cast) {
    const backup = await ann.node.me.backup();
    return async () => {
      const restored = await family.storage({ backup, keepers: [] });
      expect(await noteAt(family, await restored.open())).toBe(WORDS);
    };
  },
};

async function noteAt(family: Family, storage: Storage): Promise<string> {
  const notes = await notesAt(family, storage);
  await family.pass();
  return notes.data.note;
}

/** Ann with her phone, Bob and Cat. All are offline. */
async function gather(): Promise<Cast> {
  const family = await Family.start();
  const ann = await family.ann();
  const bob = await family.opener(await ann.invite('Bob'));
  const cat = await family.opener(await ann.invite('Cat'));
  const link = await family.until(ann.node.me.link({ confirm: () => true }));
  const phone = await family.until(family.storage({ link, showCode: () => undefined }));
  await family.pass(30_000);
  for (const one of [phone, bob, cat, ann]) await one.stop();
  return { family, ann, phone, bob, cat };
}

/** Ends a node, and sets its disk back to what it held at the call of this function. */
async function kill(storage: Storage): Promise<void> {
  const encodings = { keyEncoding: 'view', valueEncoding: 'view' } as const;
  const entries = await storage.store.iterator<Uint8Array, Uint8Array>(encodings).all();
  await storage.stop();
  await storage.store.open();
  await storage.store.clear();
  for (const [key, value] of entries) await storage.store.put(key, value, encodings);
}

async function runInNodes(call: keyof typeof CALLS, event: Event, expected: Outcome): Promise<void> {
  const cast = await gather();
  const { family, cat } = cast;
  const caller = call === 'leave' ? cast.bob : cast.ann;
  const isAway = event === 'the relay is away' || event === 'the process or page ends';
  if (isAway) await family.relay.stop();
  await (await caller.start(event === 'the clock is wrong' ? wrongBy(family, -365) : {})).open();
  const notes = await notesAt(family, caller);
  if (event === 'edits are held') await family.pass();
  await caller.say('goodbye');
  await notes.type(WORDS);
  if (event !== 'edits are held') await family.until(notes.app.saved());
  expect(notes.app.status.hasHeldEdits === true).toBe(event === 'edits are held');

  const result: { outcome: Outcome; check?: () => Promise<void> } = { outcome: 'unsettled' };
  const calling = CALLS[call](cast).then(
    (check) => Object.assign(result, { outcome: 'completes', check }),
    ({ code }: HearsayError) => Object.assign(result, { outcome: code }),
  );
  // A backup derives its key in real time, which a virtual clock would outrun.
  if (event !== 'the process or page ends') await (call === 'me.backup' ? calling : family.until(calling));
  const { outcome, check } = result;
  expect(outcome).toBe(expected);
  await (event === 'the process or page ends' ? kill(caller) : caller.stop());
  if (event === 'the clock is wrong') await (await caller.start(wrongBy(family, 365))).leave();
  if (isAway) await family.relay.start();

  // A leaver delivers from the background, and only to a member.
  await caller.start();
  if (caller.node.groups.includes('board')) await caller.open();
  await family.pass(30_000);
  await (await cat.start()).open();
  await family.pass(60_000);
  expect([await noteAt(family, cat), cat.texts]).toEqual([WORDS, ['milk', 'goodbye']]);
  for (const one of [cat, caller]) await one.stop();
  await check?.();
}

/** Mum asks for a change while it has to wait for the relay, and leaves the page. @returns the roles at her return */
async function rolesAfterReturn(site: Site, ask: (mum: Tab) => Promise<unknown>): Promise<readonly string[]> {
  const mum = await founder(site);
  await (await join(site, await linkFor(mum, 'Kim'))).close();
  await site.withoutRelay(async () => {
    await mum.reload();
    await ask(mum);
    await says(mum, 'Not done yet');
    await mum.load("location.replace('/font.css')");
    await find(mum, 'pre');
  });
  await mum.load("location.replace('/')");
  await shows(mum, 'milk');
  await find(mum, '.summary');
  await until(async () => !(await find(mum, '.bar')).text.includes('not done yet'), pause);
  const found = await roles(mum);
  await mum.close();
  return found;
}

async function removalOutlastsPage(site: Site): Promise<void> {
  const ask = (mum: Tab) => underPeople(mum, 'Kim', 'Remove', 'Remove Kim');
  expect(await rolesAfterReturn(site, ask)).toEqual(['Mum: owner']);
}

async function demotionOutlastsPage(site: Site): Promise<void> {
  const ask = async (mum: Tab): Promise<void> => {
    await underPeople(mum, 'Kim');
    await find(mum, 'input[value="reader"]', '', 'click');
    await press(mum, 'Save');
  };
  expect(await rolesAfterReturn(site, ask)).toEqual(['Kim: reader', 'Mum: owner']);
}

/** Mum has invited Kim, and starts afresh in `start`. A new link then leads to all her items. */
async function expectFreshStart(site: Site, start: (mum: Tab) => Promise<unknown>): Promise<void> {
  const mum = await founder(site);
  await linkFor(mum, 'Kim');
  await start(mum);
  await mum.reload();
  await until(async () => (await mum.run(() => page.inGroup(({ name }) => name))) === 'todos-2', pause);
  const kim = await join(site, await linkFor(mum, 'Kim'));
  await shows(kim, 'tea');
  expect(await ids(kim)).toEqual(await ids(mum));
  for (const tab of [kim, mum]) await tab.close();
}

function freshStartOutlastsPage(site: Site): Promise<void> {
  return expectFreshStart(site, async (mum) => {
    await add(mum, 'tea');
    await mum.run(() => void page.startAfresh().catch(() => undefined));
  });
}

function freshStartInWrongYear(site: Site): Promise<void> {
  return expectFreshStart(site, async (mum) => {
    await mum.load('{ const { now } = Date; Date.now = () => now() + 365 * 86_400_000; }');
    await add(mum, 'tea');
    await mum.run(() => page.startAfresh());
  });
}

function freshStartAfterEdits(site: Site): Promise<void> {
  return expectFreshStart(site, async (mum) => {
    // The first edit begins an interval, which holds the second.
    await add(mum, 'jam');
    const wasHeld = await mum.run(async () => {
      list.add('tea');
      await new Promise((next) => setTimeout(next));
      const { hasHeldEdits } = page.app.status;
      await page.startAfresh();
      return hasHeldEdits;
    });
    expect(wasHeld).toBe(true);
  });
}

function freshStartWithoutRelay(site: Site): Promise<void> {
  return expectFreshStart(site, (mum) =>
    site.withoutRelay(async () => {
      await add(mum, 'tea');
      await mum.run(() => page.startAfresh());
    }),
  );
}

const chromium = await findChromium();
const cells = Object.entries(TABLE).flatMap(([call, row]) =>
  EVENTS.map((event, at) => ({ call, event, cell: row[at]! })),
);

(chromium === undefined ? describe.skip : describe)('a call that waits', () => {
  let site: Site;
  beforeAll(async () => {
    site = await openFamilySite(chromium!);
  });
  afterAll(() => site.close());

  test.each(cells)('`$call` completes or reports no success if $event', ({ call, event, cell }) =>
    typeof cell === 'function' ? cell(site) : runInNodes(call as keyof typeof CALLS, event, cell),
  );
});
