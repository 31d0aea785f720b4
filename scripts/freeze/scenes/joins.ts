/** Joins and leaves that were under way, and links that need no inviter. */
import type { AcceptOptions } from '../../../src/index.ts';
import { Nodes, RELAY, settle, until, withoutKeeper } from '../nodes.ts';
import type { Scene } from '../scene.ts';
import { linesOf, numbered, openText, sendFile, viewOfGroup, type GroupView } from '../views.ts';

export interface FrozenJoins {
  /** Ann's link to `trip` for any member, of which Dan knows. */
  readonly anyMember: string;
}

export const STOPS: readonly string[] = numbered('stop', 6);
/** The messages that Bob's waiting join is to retain. */
export const RETAINED = 2;

/**
 * While Ann and Dan were offline, Cat has written "goodbye" and left `trip`. From 0.4 on, Bob has accepted an invite
 * to it, and waits for Ann.
 */
export const joins: Scene = {
  name: 'joins',
  isFor: ({ minor }) => minor >= 3,
  async write({ release: { minor }, folder, load }): Promise<FrozenJoins> {
    const nodes = new Nodes(await load('index'), folder);
    const atAnn = await (await nodes.start('ann')).group('trip');
    for (const text of STOPS) await atAnn.send(text);
    const atCat = await (await nodes.start('cat')).accept(await atAnn.invite());
    const atDan = await (await nodes.start('dan')).accept(await atAnn.invite());
    await until(() =>
      [atCat, atDan].every(({ history, people }) => history.length === STOPS.length && people.length === 3),
    );
    const [link, anyMember] = [await atAnn.invite(), await atAnn.invite({ anyMember: true })];
    await settle();
    await nodes.stop('ann', 'dan');
    const retention = { messages: RETAINED };
    const limits =
      minor <= 12 ? { keep: retention, files: { keep: 2 ** 20 } } : { retention, files: { quota: 2 ** 20 } };
    if (minor >= 4)
      (await nodes.start('bob')).accept(link, { wait: true, ...limits } as AcceptOptions).catch(() => undefined);
    await atCat.send('goodbye');
    await atCat.leave();
    await settle();
    await nodes.stopAll();
    return { anyMember };
  },
};

export interface FrozenPersonalLink {
  readonly keepers: readonly string[];
  /** Bob's. */
  readonly link: string;
  readonly view: GroupView;
}

export const RECIPE = 'flour and eggs';

/** Ann's group `board` is at a relay. Bob has used his personal link once, and Ann has since removed Eve. */
export const personalLink: Scene = {
  name: 'personal-link',
  isFor: ({ minor }) => minor >= 5,
  async write({ release: { minor }, folder, load }): Promise<FrozenPersonalLink> {
    const nodes = new Nodes(await load('index'), folder);
    const keepers = (await nodes.start('relay', RELAY)).addresses;
    const board = await (await nodes.start('ann', { keepers })).group('board');
    await board.send('milk');
    openText(await load('yjs'), board, 'recipe').insert(0, RECIPE);
    const link = await board.invite({ for: 'Bob' });
    await board.invite({ for: 'Eve' });
    await (await (await nodes.start('bob-tablet', { keepers })).accept(link)).send('eggs');
    await until(() => linesOf(board).includes('Bob: eggs'));
    await nodes.stop('bob-tablet');
    await board.remove(board.people.find(({ name }) => name === 'Eve')!.id);
    await sendFile(board, 'list.txt');
    await settle();
    await until(() => board.keepers[0]?.hasAll);
    const view = await viewOfGroup(board, minor);
    await nodes.stop('ann');
    await nodes.stopAll();
    return { keepers, link, view };
  },
};

/** Ann has moved `trip`, in which Bob is too, to her group `next`. Bob has a group `own`. */
export const movedGroup: Scene = {
  name: 'moved',
  isFor: ({ minor }) => minor === 6,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder, withoutKeeper(6));
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const [trip, next] = [await ann.group('trip'), await ann.group('next')];
    for (const group of [trip, next]) await bob.accept(await group.invite());
    await (await bob.group('own')).send('mine');
    await trip.moveTo(next);
    await settle();
    await nodes.stopAll();
    return {};
  },
};
