/** A user's actions take effect in their order, under `createNode`, in the tab with the node, and in a tab without. */
import { afterAll, afterEach, describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { seededRandom } from '../../../src/base/random.ts';
import {
  createNode,
  handlers,
  withGossip,
  wsTransport,
  type GossipApp,
  type HearsayNode,
  type TabGossipApp,
} from '../../../src/index.ts';
import { ORPHAN_MS } from '../../../src/tabs/action-queue.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { until } from '../../support/until.ts';
import { findChromium, openBrowser, type Tab } from '../../browser/chromium.ts';
import { bundle, serve } from '../../browser/web-server.ts';

const PAGE = `
  import { buffer, filter, firstValueFrom, merge, mergeAll, NEVER } from 'rxjs';
  import { createNode, handlers, tabNode, withGossip } from 'hearsay';
  globalThis.shop = { say() {}, offer() {} };
  const audience = ({ label }) => (label ? { to: [{ label }] } : {});
  const events = { line: String, offer: { schema: Object, key: 'id', ttlMs: 86400000, audience } };
  const target = handlers(shop, { line: { send: 'say' }, offer: { send: 'offer' } });
  const outgoing = (all$) => merge(all$.pipe(filter(({ data }) => !data.isHeld)), all$.pipe(filter(({ data }) => data.isHeld), buffer(NEVER), mergeAll()));
  globalThis.start = async (dir, isTab = true) => {
    const node = isTab ? tabNode({ dir }) : await createNode({ dir });
    globalThis.use = isTab ? node.use : async (work) => work(node);
    globalThis.app = await node.run('shop', withGossip(target, { events, hops: 3, outgoing }));
    await app.ready;
  };
  globalThis.online = (count) => firstValueFrom(app.status$.pipe(filter(({ online }) => online.length === count)));`;

interface Offer {
  readonly id: string;
  readonly label?: string;
  readonly edit?: number;
  readonly isHeld?: true;
}
type Step = ['say' | 'publish' | 'withdraw', string] | ['offer' | 'post', Offer] | ['configure' | 'use', number];
declare const app: TabGossipApp;
declare const shop: { say(text: string): void; offer(offer: Offer): void };
declare const start: (dir: string, isTab?: boolean) => Promise<void>;
declare const use: <T>(work: (node: HearsayNode) => T) => Promise<T>;
declare const online: (count: number) => Promise<unknown>;
declare const localStorage: object;
declare const addEventListener: (name: string, listener: () => void) => void;
declare const document: { addEventListener: typeof addEventListener };

const chromium = await findChromium();
const server = await serve({ '/page.js': await bundle(PAGE) });
const browser = chromium && (await openBrowser(chromium));
const opened: (Tab | HearsayNode)[] = [];

const closeAll = () => Promise.all(opened.splice(0).map((one) => one.close()));
afterEach(closeAll);
afterAll(async () => (server.close(), browser?.close()));

async function open(dir: string, isTab = true): Promise<Tab> {
  const page = await browser!.open(`http://127.0.0.1:${server.port}/`);
  opened.push(page);
  await page.run((...given) => start(...given), dir, isTab);
  return page;
}

async function friendOf(page: Tab, label: string) {
  const transports = [wsTransport({ origins: ['*'] })];
  const node = await createNode({
    store: new MemoryLevel(),
    identity: createIdentity(),
    listen: 'ws://127.0.0.1:0',
    transports,
  });
  opened.push(node);
  const events = {
    line: String,
    offer: { schema: (data: unknown) => data as Offer, key: 'id', ttlMs: 86_400_000 },
  } as const;
  const target = handlers({ say(_text: string) {}, offer(_offer: Offer) {} }, { line: 'say', offer: 'offer' });
  const running = await node.run('shop', withGossip(target, { events }));
  const [lines, everOffered]: [string[], Offer[]] = [[], []];
  running.received$.subscribe(({ data, hops }) =>
    typeof data === 'string' ? lines.push(`${data}, ${hops + 1} hops`) : everOffered.push(data as Offer),
  );
  await page.run(
    (link, id, list) => use(async ({ pals }) => void [await pals.redeem(link), await pals.meet(id, [list])]),
    await node.pals.invite(),
    node.id,
    label,
  );
  const offers = (): Offer[] => sorted(running.items('offer').map(({ data }) => data));
  return {
    id: node.id,
    label,
    lines,
    everOffered,
    offers,
    until: (holds: () => boolean) => until(holds, running.changed$),
  };
}

const sorted = (offers: readonly Offer[]): Offer[] => offers.toSorted((a, b) => a.id.localeCompare(b.id));
const take = (page: Tab): Promise<void> => page.run(() => use(() => undefined));

/** Runs in the page, and awaits nothing between the steps. */
async function perform(steps: readonly Step[]): Promise<void> {
  const calls = steps.map(async ([name, given]) => {
    switch (name) {
      case 'say':
        return shop.say(given);
      case 'publish':
        return app.publish('line', given);
      case 'offer':
        return shop.offer(given);
      case 'post':
        return app.publish('offer', given);
      case 'withdraw':
        return app.withdraw('offer', given);
      case 'configure':
        return app.configure({ hops: given });
      case 'use':
        return 'use' in app
          ? app.use((running: GossipApp) => running.configure({ hops: given }))
          : (app as TabGossipApp).configure({ hops: given });
    }
  });
  await Promise.all([...calls, app.configure({})]);
}

/** Steps, and what they mean if each follows the one before it. */
function scriptOf(seed: number) {
  const random = seededRandom(`tab-order ${seed}`);
  const pick = <const T>(...all: T[]): T => all[random.below(all.length)]!;
  const [lines, offers] = [[] as string[], new Map<string, Offer>()];
  let hops = 3;
  const steps = Array.from({ length: 60 }, (_, edit): Step => {
    const id = pick('tent', 'drill', 'bike', 'keys', 'car');
    const name = pick('say', 'say', 'publish', 'offer', 'offer', 'post', 'withdraw', 'configure', 'use');
    if (name === 'configure' || name === 'use') return [name, (hops = pick(1, 2, 3))];
    if (name === 'withdraw') return (offers.delete(id), [name, id]);
    if (name === 'say' || name === 'publish') return (lines.push(`line ${edit}, ${hops} hops`), [name, `line ${edit}`]);
    const offer = { id, edit, label: pick('', 'family', 'work') };
    return (offers.set(id, offer), [name, offer]);
  });
  return { steps, lines, offers: sorted([...offers.values()]) };
}

const suite = chromium === undefined ? describe.skip : describe;

suite.each([1])('the script of seed %i', (seed) => {
  test.each(['createNode', 'one tab', 'two tabs'])('gives each friend the same under %s', async (setting) => {
    const { steps, lines, offers } = scriptOf(seed);
    const dir = `${setting} ${seed}`;
    const first = await open(dir, setting !== 'createNode');
    const friends = [await friendOf(first, 'family'), await friendOf(first, 'work')];
    await first.run(() => online(2));
    const second = setting === 'two tabs' ? await open(dir) : first;
    for (const [at, page] of [first, second, first, first].entries())
      await page.run(perform, steps.slice(15 * at, 15 * at + 15));

    expect(sorted(await first.run(() => app.items('offer').map(({ data }) => data as Offer)))).toEqual(offers);
    for (const friend of friends) {
      const isFor = ({ label }: Offer): boolean => label === '' || label === friend.label;
      const edits = (all: readonly Offer[]): string => all.map(({ edit }) => edit).join();
      await friend.until(() => friend.lines.length >= lines.length);
      expect(friend.lines).toEqual(lines);
      await friend.until(() => edits(friend.offers()) === edits(offers.filter(isFor)));
      expect(friend.everOffered.filter((offer) => !isFor(offer))).toEqual([]);
    }
  });
});

suite.each(['with', 'without'])('in a tab %s the node', (kind) => {
  async function tabs(name: string) {
    const [other, page] = [await open(name + kind), await open(name + kind)];
    const bob = await friendOf(page, 'family');
    await page.run(() => online(1));
    if (kind === 'without') await take(other);
    return { other, page, bob };
  }

  test('the work of `tab.use` starts between the calls around it, even if the app closes', async () => {
    const { page } = await tabs('use');
    const order = async (): Promise<number[]> => {
      const all: number[] = [];
      const calls = () => [app.use(() => all.push(1)), use(() => all.push(2)), app.use(() => all.push(3))];
      await Promise.all(calls());
      await Promise.all([...calls(), app.close()]);
      return all;
    };
    expect(await page.run(order)).toEqual([1, 2, 3, 1, 2, 3]);
  });

  test('an offer for a label misses the friend who has just lost it', async () => {
    const { page, bob } = await tabs('label');
    await page.run(async (id) => {
      const parted = use(({ pals }) => pals.part(id, ['family']));
      shop.offer({ id: 'keys', label: 'family' });
      await parted;
      shop.offer({ id: 'tent' });
    }, bob.id);
    await bob.until(() => bob.everOffered.some(({ id }) => id === 'tent'));
    expect(bob.everOffered).toEqual([{ id: 'tent' }]);
  });

  test.each([
    ['post', 'offer', false],
    ['post', 'offer', true],
    ['offer', 'post', true],
  ] as const)('a `%s` that `outgoing` delays stays ahead of an `%s` (awaited: %s)', async (one, next, isAwaited) => {
    const { other, page } = await tabs(`delayed ${one} ${isAwaited}`);
    const steps: Step[] = [
      [one, { id: 'tent', edit: 1, isHeld: true }],
      [next, { id: 'tent', edit: 2, isHeld: true }],
    ];
    for (const part of isAwaited ? steps.map((step) => [step]) : [steps]) await page.run(perform, part);
    await take(page);
    await take(other);
    expect(await other.run(() => app.items('offer').map(({ data }) => data))).toMatchObject([{ edit: 2 }]);
  });

  test.each([false, true])(
    'a withdrawal beats only the earlier edits in `outgoing` (behind `tab.use`: %s)',
    async (isBehind) => {
      const { other, page } = await tabs(`outgoing ${isBehind}`);
      await page.run(async (waits) => {
        if (waits) void use(() => undefined);
        shop.offer({ id: 'tent', isHeld: true });
        const calls = ['tent', 'drill'].map((id) => app.withdraw('offer', id));
        shop.offer({ id: 'drill', isHeld: true });
        await Promise.all(calls);
      }, isBehind);
      await take(page);
      await take(other);
      expect(await other.run(() => app.items('offer').map(({ data }) => data))).toEqual([
        { id: 'drill', isHeld: true },
      ]);
    },
  );
});

suite('a tab that the node has not come to', () => {
  test('closes, and another tab sends the event behind its `use`', async () => {
    const [page, holder] = [await open('dropped'), await open('dropped')];
    const bob = await friendOf(holder, 'family');
    await holder.setPaused(true, 'use');
    await page.run(() => {
      void use(() => undefined);
      shop.say('secret');
    });
    await page.load("location.replace('about:blank')");
    await holder.setPaused(false);
    await bob.until(() => bob.lines.length > 0);
    expect(bob.lines).toEqual(['secret, 3 hops']);
  });

  test.each(['is killed', 'wakes up'])('freezes with a waiting `use`, and %s: its action is not lost', async (end) => {
    const [page, holder] = [await open(end), await open(end)];
    const bob = await friendOf(holder, 'family');
    await holder.setPaused(true, 'use');
    await page.run((isKilled) => {
      void use(() => undefined);
      shop.say('secret');
      // A killed page writes nothing at its end.
      const die = (): void => Object.assign(Object.getPrototypeOf(localStorage), { setItem() {}, removeItem() {} });
      if (isKilled) document.addEventListener('freeze', die);
    }, end === 'is killed');
    await page.setFrozen(true);
    if (end === 'is killed') await page.close();
    await holder.setPaused(false);
    if (end === 'wakes up') {
      await page.setFrozen(false);
      await page.run(() => app.publish('line', 'last'));
      const keys = await page.run(() => Object.keys(localStorage));
      return expect(keys.filter((key) => key.includes(`"${end}"reserved`))).toEqual([]);
    }
    // Only the age of the entry moves on, since links check the time.
    await holder.run((ageMs) => {
      const entries = localStorage as Record<string, string>;
      for (const key of Object.keys(entries).filter((one) => one.includes('reserved'))) {
        entries[key.replace(/\d{13}/, (sinceMs) => String(Number(sinceMs) - ageMs))] = entries[key]!;
        delete entries[key];
      }
    }, ORPHAN_MS);
    await bob.until(() => bob.lines.length > 0);
    expect(bob.lines).toEqual(['secret, 3 hops']);
  });

  test.each(['closes', 'freezes'])('%s, and another tab performs its actions once, in their order', async (end) => {
    const [page, holder] = [await open(end), await open(end)];
    const bob = await friendOf(holder, 'family');
    await holder.run(() => online(1));
    await holder.setPaused(true, 'use');
    await page.run(() => {
      shop.say('far');
      void app.configure({ hops: 1 });
      shop.say('near');
      addEventListener('pagehide', () => shop.say('last'));
    });
    await (end === 'closes' ? page.load("location.replace('about:blank')") : page.setFrozen(true));
    await holder.setPaused(false);
    await bob.until(() => bob.lines.length >= 2);
    if (end === 'freezes') await page.setFrozen(false).then(() => page.run(() => app.publish('line', 'last')));
    await bob.until(() => bob.lines.includes('last, 1 hops'));
    expect(bob.lines).toEqual(['far, 3 hops', 'near, 1 hops', 'last, 1 hops']);
    const keys = await (end === 'closes' ? holder : page).run(() => use(() => Object.keys(localStorage)));
    expect(keys.filter((key) => key.startsWith(`hearsay-unsaved/"${end}"`))).toEqual([]);
  });
});
