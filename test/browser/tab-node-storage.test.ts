/** `tabNode` when the browser's storage is lost, full, blocked or wiped. */
import { expect, test } from '@jest/globals';
import type { TabApp } from '../../src/index.ts';
import { blank, itemsAt, KINDS, newDir, open, suite, write, type Setup } from './list-in-tabs.ts';

declare const app: TabApp;
declare const events: string[];
declare const start: (setup: Setup, keepsStore?: boolean) => void;
declare const setLost: (isLost: boolean) => void;
declare const setFull: (isFull: boolean) => void;
declare const leaveRoom: (chars: number) => void;
declare const stashed: () => string[];
declare const add: (item: string) => void;
declare const statusWhen: (holds: (status: TabApp['status']) => boolean) => Promise<TabApp['status']>;

suite.each(KINDS)('%s', (_title, kind) => {
  const fresh = (): Setup => ({ ...kind, dir: newDir() });

  test('changes whose writes fail are saved in order once the database is back', async () => {
    const setup = fresh();
    const page = await open(setup);
    const failed = await page.run(async () => {
      setLost(true);
      add('one');
      const isRejected = await app.saved().then(Boolean, () => true);
      add('two');
      return [isRejected, (await statusWhen((status) => status.needsReload === true)).unconfirmed];
    });
    expect([failed, await itemsAt(page, 2)]).toEqual([
      [true, 2],
      ['one', 'two'],
    ]);
    await page.run(() => (setLost(false), statusWhen((status) => status.needsReload === undefined)));
    expect([await itemsAt(page, 2), await page.run(() => stashed())]).toEqual([['one', 'two'], []]);
    expect(await itemsAt(await open(setup), 2)).toEqual(['one', 'two']);
  });

  test('changes survive the reload that a lost database needs', async () => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(() => (setLost(true), add('one'), statusWhen((status) => status.needsReload === true)));
    await page.run(() => add('two'));
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['one', 'two']);
  });

  test('a full browser says so, and keeps a change stashed through further attempts and a reload', async () => {
    const setup = fresh();
    const page = await open(setup);
    const outcome = await page.run(async () => {
      setFull(true);
      add('one');
      const attempts = [];
      for (let n = 0; n < 3; n += 1)
        attempts.push(
          await app.saved().then(
            () => 'saved',
            () => 'failed',
          ),
        );
      return [attempts, stashed().length, app.status.isStorageFull, app.status.needsReload === true];
    });
    expect(outcome).toEqual([['failed', 'failed', 'failed'], 1, true, false]);
    await page.reload();
    await page.run((given) => (start(given), app.saved()), setup);
    expect(await itemsAt(page, 0)).toEqual(['one']);
  });

  test('the next start reports a change for which neither the database nor the stash had room', async () => {
    const setup = fresh();
    const page = await open(setup);
    await page.run(async () => {
      leaveRoom(500);
      setFull(true);
      add('x'.repeat(1_000));
      await app.saved().catch(() => undefined);
    });
    await page.reload();
    await page.run((given) => (leaveRoom(Infinity), start(given), app.saved()), setup);
    expect(await page.run(() => [events, stashed()])).toEqual([
      [expect.stringMatching(/^call-rejected .*no room/)],
      [],
    ]);
  });

  test('the status says that storage is blocked, until the app starts', async () => {
    const [setup, page] = [fresh(), await blank()];
    const status = await page.run((given) => (setLost(true), start(given), app.ready.catch(() => app.status)), setup);
    expect(status).toMatchObject({ isStorageBlocked: true });
    expect(await page.run(() => (setLost(false), app.saved().then(() => app.status)))).not.toHaveProperty(
      'isStorageBlocked',
    );
  });

  test('a start that fails once is tried again, with the edits so far', async () => {
    const [setup, page] = [fresh(), await blank()];
    await page.run(async (given) => {
      setLost(true);
      start(given);
      await new Promise((failed) => app.events$.subscribe(failed));
      setLost(false);
      add('early');
      await app.ready;
      await app.saved();
    }, setup);
    expect(await itemsAt(await open(setup), 0)).toEqual(['early']);
  });
});

suite('tabNode', () => {
  const fresh = (): Setup => ({ form: 'state', dir: newDir() });

  test.each(['hands over', 'closes'])('a wiped database doubles nothing, if the tab with the node %s', async (how) => {
    const setup = { ...fresh(), persists: true };
    const [other, holder] = [await open(setup), await open(setup)];
    await write(holder, 'old');
    await itemsAt(other, 1);
    await holder.clearDatabases();
    if (how === 'closes') await holder.close();
    await write(other, 'new');
    const before = await itemsAt(other, 0);
    if (how === 'hands over') expect([before, holder.complaints]).toEqual([['old', 'new'], []]);
    await other.reload();
    await other.run((given) => (start(given), app.ready), setup);
    expect(await itemsAt(other, 0)).toEqual(before);
  });
});
