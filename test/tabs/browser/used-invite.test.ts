/** A page may redeem the invite in its address at each load. */
import { expect, test } from '@jest/globals';
import { friendOf, inChromium, openPage, start, type ChatPage } from './chat-page.ts';

// In the page.
declare const { tab, app }: ChatPage;

const redeem = (link: string, wait: boolean): Promise<string> =>
  tab.use(({ pals }) => pals.redeem(link, { wait })).catch(({ code }: { code: string }) => code);

inChromium('while the inviter is away', () => {
  test('a used invite shows no error after a reload, and another invite does', async () => {
    const page = await openPage();
    await start(page, 'handlers');
    const { node, invite } = await friendOf(page);
    const unused = await node.pals.invite();
    // This write follows that of the redeemed link.
    await page.run(() => app.publish('line', 'hello'));
    await node.close();
    await page.reload();
    await start(page, 'handlers');
    expect([await page.run(redeem, invite, false), await page.run(redeem, invite, true)]).toEqual([node.id, node.id]);
    expect(await page.run(redeem, unused, false)).toBe('HEARSAY_UNREACHABLE');
  });
});
