/** Ann blocks, drops or removes somebody after her backup, and then loses her device. */
import { expect, test } from '@jest/globals';
import '../../../support/cheap-scrypt.ts';
import { fact, poke, refuse, watch, type Agent, type HearsayNode, type PeerId } from '../../../../src/index.ts';
import { Timed, type Device } from '../../groups/support/timed.ts';
import { Circles } from '../../items/circles.ts';

/** Gives a note to each friend who watches, and pokes one to those whom the user names. */
const notes = ({ pals }: HearsayNode): Agent => ({
  open: { paths: ['/notes'] },
  onWatch: (_path, { src }) => (pals.targets().includes(src) ? fact([], 'note', 'watched') : refuse('no-friend')),
  onPoke: () => pals.targets().map((peer) => poke('/note', peer, 'notes', 'note', 'poked')),
});

function reader(author: PeerId, got: unknown[]): Agent {
  return {
    open: { pokes: ['note'] },
    onInit: () => watch('/notes', author, 'notes', '/notes'),
    onAgent: (_wire, sign) => void (sign.type === 'fact' && got.push(sign.data)),
    onPoke: ({ data }) => void got.push(data),
  };
}

async function restoredAfter(end: 'block' | 'part', hasRelay: boolean) {
  const town = new Circles();
  if (hasRelay) await town.startRelay();
  const { ann, mum, bob } = await town.household();
  const backup = await town.until(ann.node.me.backup());
  await town.stop(bob);
  await town.until(ann.node.pals[end](bob.node.id));
  await town.settle();
  await town.stop(ann);
  await town.start(bob);
  const node = await town.until(town.node('NewAnn', undefined, { ...ann.setup.node, backup }));
  const app = await town.until(node.run('notes', notes(node)));
  const events: unknown[] = [];
  app.events$.subscribe(({ name, value }) => name === 'unrecovered' && events.push(value));
  const got: [unknown[], unknown[]] = [[], []];
  for (const [at, one] of [mum, bob].entries()) await town.until(one.node.run('notes', reader(node.id, got[at]!)));
  const tell = async (): Promise<void> => {
    await town.pass(20_000);
    await town.until(app.poke('tell', null));
    await town.pass(20_000);
  };
  return { town, node, bob, events, got, tell };
}

test.each(['block', 'part'] as const)('after a later `%s`, a plain agent is silent until confirmed', async (end) => {
  const { town, node, bob, events, got, tell } = await restoredAfter(end, false);
  await tell();
  expect([got, events]).toEqual([[[], []], ['old-trust']]);
  await town.until(node.pals.part(bob.node.id));
  await town.until(node.me.confirmRestore());
  await tell();
  expect(got).toEqual([['watched', 'poked'], []]);
});

test("a plain agent starts with the relay's record of the trust, and reports nothing", async () => {
  const { node, events, got, tell } = await restoredAfter('part', true);
  expect(node.me.restored?.isConfirmed).toBe(true);
  await tell();
  expect([got, events]).toEqual([[['watched', 'poked'], []], []]);
});

test.each(['restored', 'returning'])('a %s device follows a removal once a member has told it', async (kind) => {
  const world = new Timed();
  const [ann, bob, cat] = await world.group('Ann', 'Bob', 'Cat');
  const laptop = await ann.link();
  const backup = await world.until(ann.node.me.backup());
  for (const one of [laptop, cat]) await one.stop();
  await world.until(ann.trip.remove(cat.id));
  await world.settle();
  for (const one of [ann, bob]) await one.stop();
  await cat.start();
  const next: Device = await (kind === 'restored' ? world.device('Ann', { backup }) : laptop.start());
  await next.say('unaware');
  await bob.start();
  await world.settle(120_000);
  await next.say('aware');
  expect([cat.texts, bob.texts]).toEqual([['unaware'], ['unaware', 'aware']]);
});
