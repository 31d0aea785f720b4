/** A page leaves a node behind, or erases it. */
import { expect, test } from '@jest/globals';
import { dir, holds, inChromium, open, reportsOf, start, type RoomPage } from './room-page.ts';

declare const { chat, tab, app, hasNode, run }: RoomPage;
declare const localStorage: object;
declare const indexedDB: { databases(): Promise<{ name: string }[]> };

const storedFor = async (name: string): Promise<string[]> => {
  const databases = (await indexedDB.databases()).map((one) => one.name);
  return [...databases, ...Object.keys(localStorage)].filter((key) => key.includes(name));
};

inChromium('a node', () => {
  test('closes once it has no app and no work, and keeps its data', async () => {
    const page = await open();
    const id = await page.run(() => tab.id);
    await page.run(() => app.close());
    await holds(page, () => !hasNode());
    expect(await page.run(() => tab.use((node) => node.id))).toBe(id);
  });

  test.each(['with', 'without'])('is erased by a tab %s it, which ends its apps in all tabs', async (kind) => {
    const pages = [await open({ outgoing: 'delayed' }), await open({ outgoing: 'delayed' })];
    const [eraser, other] = kind === 'with' ? [pages[1]!, pages[0]!] : [pages[0]!, pages[1]!];
    await pages[1]!.run(() => tab.pals.block('ab'.repeat(32)));
    const id = await eraser.run(() => tab.id);
    for (const page of pages) await page.run(() => chat.say('never sent'));
    expect((await eraser.run(storedFor, dir())).length).toBeGreaterThan(2);
    await eraser.run(() => tab.erase());
    expect(await eraser.run(storedFor, dir())).toEqual([]);
    expect(await reportsOf(other)).toContainEqual({ name: 'failed', code: 'HEARSAY_CLOSED' });
    await start(other);
    const ids = [await other.run(() => tab.id), await eraser.run(() => tab.id)];
    expect([ids[0] === id, ids[1]]).toEqual([false, ids[0]]);
  });

  test('that is erased as it starts, and run again at once, is a new one', async () => {
    const page = await open();
    const id = await page.run(() => tab.id);
    await page.reload();
    const again = async (name: string): Promise<string> => {
      await Promise.all([run(name).catch(() => undefined), tab.erase(), run(name)]);
      return tab.id;
    };
    expect(await page.run(again, dir())).not.toBe(id);
  });
});
