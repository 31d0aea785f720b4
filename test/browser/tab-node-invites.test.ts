/** Invites under `tabNode`, across tabs and reloads. */
import { expect, test } from '@jest/globals';
import type { TabApp, TabNode } from '../../src/index.ts';
import { friend, itemsAt, KINDS, newDir, open, suite, write, type Setup } from './list-in-tabs.ts';

declare const tab: TabNode;
declare const app: TabApp;
declare const events: string[];
declare const start: (setup: Setup, keepsStore?: boolean) => void;
declare const statusWhen: (holds: (status: TabApp['status']) => boolean) => Promise<TabApp['status']>;

suite.each(KINDS)('%s', (_title, kind) => {
  const fresh = (): Setup => ({ ...kind, dir: newDir() });

  test('an invite opens in a second tab, and both show and change the state', async () => {
    const setup = fresh();
    const [bob, first] = [await friend(setup), await open(setup)];
    await write(first, 'before');
    const second = await open(setup);
    await bob.welcome(second);
    await bob.has(1);
    bob.list.add('from Bob');
    expect(await itemsAt(first, 2)).toEqual(['before', 'from Bob']);
    const { online } = await first.run(() => statusWhen((status) => status.online.length > 0));
    expect(online.map(({ name }) => name)).toEqual(['Bob']);
    await write(first, 'one');
    await write(second, 'two');
    const all = ['before', 'from Bob', 'one', 'two'];
    expect([await itemsAt(first, 4), await itemsAt(second, 4), (await bob.has(4)).items]).toEqual([all, all, all]);
    // Chromium logs a dial that a hand-over aborts.
    const complaints = [...first.complaints, ...second.complaints].filter((line) => !line.startsWith('WebSocket'));
    expect([await first.run(() => events), complaints]).toEqual([[], []]);
  });

  test('an invite waits for its inviter across a hand-over and a reload', async () => {
    const setup = fresh();
    const [bob, first] = [await friend(setup), await open(setup)];
    bob.list.add('from Bob');
    await bob.leave();
    const joining = bob.welcome(first, true);
    const waiting = () => tab.use((node) => node.pals.waiting().length);
    expect(await first.run(waiting)).toBe(1);
    const second = await open(setup);
    await second.reload();
    await second.run((given) => (start(given), app.ready), setup);
    expect(await second.run(waiting)).toBe(1);
    await bob.comeBack();
    expect(await itemsAt(second, 1)).toEqual(['from Bob']);
    await second.close();
    await joining;
  });

  test('a tab does not use an invite again that another tab has given up', async () => {
    const setup = fresh();
    const [bob, first] = [await friend(setup), await open(setup)];
    await bob.leave();
    const joining = bob.welcome(first, true).catch(String);
    const waiting = () => tab.use((node) => node.pals.waiting().length);
    expect(await first.run(waiting)).toBe(1);
    const second = await open(setup);
    await second.run(() => tab.use(({ pals }) => pals.waiting()).then(([link]) => tab.pals.uninvite(link)));
    await second.close();
    expect(await joining).toContain('does not use the link again');
    expect(await first.run(waiting)).toBe(0);
  });
});
