/** An own change that the group's log drops comes back in `call-rejected`, and held edits count as unconfirmed. */
import { expect, test } from '@jest/globals';
import type { AgentEvent } from '../../../src/base/agent.ts';
import { withGossip } from '../../../src/index.ts';
import { Family, type Storage } from '../groups/invites/personal/family.ts';
import { notesAt } from '../groups/support/notes.ts';

const rejected = (events: readonly AgentEvent[]) => events.filter(({ name }) => name === 'call-rejected');
const PLUMBER = { reason: 'revoked', count: 1, previous: { cards: [{ title: 'Milk' }, { title: 'Plumber' }] } };

const CUTS = {
  removal: (ann: Storage) => ann.board.remove(ann.person('Bob').id),
  demotion: (ann: Storage) => ann.board.setRole(ann.person('Bob').id, 'reader'),
};

/** Bob works offline, and Ann cuts him off meanwhile. */
async function cutOff(cut: keyof typeof CUTS, work: (family: Family, bob: Storage) => Promise<unknown>) {
  const family = await Family.start();
  const ann = await family.ann();
  await (await notesAt(family, ann)).add('Milk');
  const bob = await (await family.opener(await ann.invite('Bob'))).leave();
  await ann.stop();
  await family.relay.stop();
  await work(family, await (await bob.start()).open());
  await bob.stop();
  await family.relay.start();
  await ann.visit(() => family.until(CUTS[cut](ann)));
  return { family, bob };
}

const addPlumber = async (family: Family, bob: Storage) => (await notesAt(family, bob)).add('Plumber');

test.each(['removal', 'demotion'] as const)('a %s hands a running store its change back, once', async (cut) => {
  const { family, bob } = await cutOff(cut, addPlumber);
  await family.relay.stop();
  const notes = await notesAt(family, await (await bob.start()).open());
  expect(notes.data.cards).toHaveLength(2);
  await family.relay.start();
  await family.pass(60_000);
  expect([notes.data.cards.length, rejected(notes.events)]).toMatchObject([1, [PLUMBER]]);
  await bob.stop();
  expect(rejected((await bob.visit(() => notesAt(family, bob))).events)).toEqual([]);
});

test.each(['removal', 'demotion'] as const)('a %s before the start is handed back at the start', async (cut) => {
  const { family, bob } = await cutOff(cut, addPlumber);
  await bob.visit();
  const notes = await bob.visit(() => notesAt(family, bob));
  expect([notes.data.cards.length, rejected(notes.events)]).toMatchObject([1, [PLUMBER]]);
});

test('an object under `inPlace` gets each dropped call with its arguments', async () => {
  const run = async (family: Family, { node, board }: Storage) => {
    const seats = { taken: [] as string[], book: (seat: string) => void seats.taken.push(seat) };
    const agent = withGossip(seats, {
      methods: { book: String },
      inPlace: true,
      reset: () => (seats.taken = []),
      existing: 'discard',
    });
    const app = await family.until(node.run('seats', agent, { in: board }));
    const events: AgentEvent[] = [];
    app.events$.subscribe((event) => events.push(event));
    return { app, events };
  };
  const { family, bob } = await cutOff('removal', async (family, bob) =>
    family.until((await run(family, bob)).app.call.book('12A')),
  );
  const { events } = await bob.visit(() => run(family, bob));
  expect(rejected(events)).toEqual([{ name: 'call-rejected', reason: 'revoked', method: 'book', args: ['12A'] }]);
});

test('while typing is held, no keeper has everything, and nobody is told to go offline', async () => {
  const family = await Family.start();
  const ann = await family.ann();
  await (await family.opener(await ann.invite('Bob'))).leave();
  const notes = await notesAt(family, ann);
  await notes.type('Pick up Cat');
  await family.pass();
  const emitted: unknown[] = [];
  ann.board.keepers$.subscribe(([keeper]) => emitted.push(keeper?.hasAll));
  expect([notes.app.status.hasHeldEdits, emitted]).toEqual([true, [false]]);
  expect(ann.node.reach.offline).toMatch(/does not have everything yet/);
  await family.until(notes.app.saved());
  expect(emitted).toEqual([false]);
  await family.pass();
  expect([notes.app.status.unconfirmed, emitted]).toEqual([0, [false, true]]);
  expect(ann.node.reach.offline).toMatch(/You can go offline/);
});
