/** `tab.me.remove` keeps its place among a page's messages. */
import { expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import {
  createIdentity,
  createNode as createHere,
  withGossip,
  wsTransport,
  type HearsayNode,
} from '../../../src/index.ts';
import { next } from '../../support/nodes.ts';
import { dir, friendOf, inChromium, openPage, start, type ChatPage } from '../../tabs/browser/chat-page.ts';

declare const { chat, createNode, tab, run, printed }: ChatPage;
declare const navigator: { readonly locks: object };

/** Ann's page, her phone, and her friend Bob. */
async function withPhone() {
  const own = { store: new MemoryLevel(), identity: createIdentity(), name: 'Ann', listen: 'ws://127.0.0.1:0' };
  const phone = await createHere({ ...own, transports: [wsTransport({ origins: ['*'] })] });
  const onPhone = await phone.run('chat', withGossip({}, { events: { line: String } }));
  const stolen: unknown[] = [];
  onPhone.received$.subscribe(({ data }) => stolen.push(data));
  const page = await openPage();
  const link = await phone.me.link({ confirm: () => true });
  await page.run(async (name, given) => (await createNode({ dir: name, link: given })).close(), dir(), link);
  await start(page, 'handlers');
  const bob = await friendOf(page);
  const arrived = next(onPhone.received$);
  await page.run(() => chat.send('before'));
  await arrived;
  return { page, bob, stolen, id: phone.id, [Symbol.asyncDispose]: () => phone.close() };
}

inChromium('a line behind the removal of a lost device', () => {
  test.each([false, true])('does not reach that device, if the page ends first: %s', async (ends) => {
    await using ann = await withPhone();
    const { page, bob, stolen, id } = ann;
    if (ends) {
      await page.reload();
      await page.run((name) => {
        Object.assign(navigator.locks, { request: () => new Promise(() => undefined) });
        void run(name, 'handlers');
      }, dir());
    }
    await page.run((lost) => (void tab.me.remove(lost), chat.send('secret')), id);
    if (ends) await page.reload().then(() => start(page, 'handlers'));
    expect([await bob.linesFrom(page), stolen]).toEqual([['before', 'secret'], ['before']]);
    expect(await page.run(() => tab.use(({ me }) => me.devices.length))).toBe(1);
  });

  test('a lent node removes it all the same, and prints the call to use', async () => {
    await using ann = await withPhone();
    const { page, id } = ann;
    const left = await page.run((lost) => tab.use((node: HearsayNode) => node.me.remove(lost)), id);
    expect([left, await page.run(() => printed)]).toEqual([[], [expect.stringContaining('`tab.me.remove`')]]);
  });
});
