/** Starts the lending page in one of the stage's frames, and acts for its user when the stage asks. */
import { combineLatest } from 'rxjs';
import '../lend/src/style.css';
import './phone.css';
import { deleteDatabases, FIRST_SCREEN, NAME } from '../lend/src/stored.ts';
import type { FromPhone, ToPhone } from './messages.ts';
import { FIRST_OFFERS, NAMES, type Name } from './story.ts';
import { offerOf } from './things.ts';

const ROUND = 'phones-round';
const asked = new URLSearchParams(location.search);
const stage = asked.get('stage') ?? '';
const round = asked.get('round') ?? '';
const owner = NAMES.find((one) => one === asked.get('name'));

const tell = (message: FromPhone) => parent.postMessage(message, stage);
const fail = (error: unknown) => tell({ type: 'Failed', reason: String(error) });

async function start(name: Name): Promise<void> {
  if (localStorage.getItem(ROUND) !== round) {
    localStorage.clear();
    await deleteDatabases('lend');
    localStorage.setItem(NAME, name);
    localStorage.setItem(ROUND, round);
  }
  if (name === 'Ann') sessionStorage.setItem(FIRST_SCREEN, 'Lend');
  // These open the node, so they load only now.
  const [lend] = await Promise.all([import('../lend/src/lend.ts'), import('../lend/src/main.tsx')]);
  await lend.ready;

  const obey = async (message: ToPhone) => {
    if (message.type === 'Offer') return void (await lend.publish(await offerOf(message.thing, name)));
    await lend.rename(name);
    for (const thing of FIRST_OFFERS[name]) await lend.publish(await offerOf(thing, name));
    if (message.link !== undefined) await lend.redeem(message.link);
    else for (const friend of ['Ann', 'Cat'] as const) tell({ type: 'Invited', friend, link: await lend.invite() });
  };
  addEventListener('message', ({ source, origin, data }: MessageEvent<ToPhone>) => {
    if (source === parent && origin === stage) obey(data).catch(fail);
  });
  combineLatest([lend.offers$, lend.status$]).subscribe(([offers, { unconfirmed, isSyncing, isKeeperAway }]) => {
    const isSettled = unconfirmed === 0 && !isSyncing && !isKeeperAway;
    tell({ type: 'Changed', report: { offers: offers.map(({ data }) => data.id), isSettled } });
  });
  tell({ type: 'Started' });
}

// Outside the stage, as when another browser profile opens an invite, this is the plain page.
if (owner !== undefined && /^http:\/\/(127\.0\.0\.1|localhost)(:\d+)?$/.test(stage)) start(owner).catch(fail);
else await import('../lend/src/main.tsx');
