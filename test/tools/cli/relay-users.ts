/** Users of `hearsay relay` who share a list in a group. Like tabs, they cannot be dialled. */
import { afterEach } from '@jest/globals';
import { createNode, type HearsayNode, type NodeOptions } from '../../../src/index.ts';
import { runList } from '../../node/status/lists.ts';
import { next } from '../../support/nodes.ts';
import { newDir } from './processes.ts';

const open: HearsayNode[] = [];
afterEach(() => Promise.all(open.splice(0).map((node) => node.close())));

/** @returns a function that brings the user online, the first time perhaps with an invite link */
export function user(options: NodeOptions) {
  const dir = newDir();
  return async (link?: string) => {
    const node = await createNode({ dir, listen: false, direct: false, storeForFriends: false, ...options });
    open.push(node);
    const group = await (link === undefined ? node.group('trip') : node.accept(link));
    return { node, group, ...(await runList(node, group)) };
  };
}

export type User = ReturnType<typeof user>;
export type Online = Awaited<ReturnType<User>>;

/** Two users meet in a group, and go offline. */
export async function pair(options: NodeOptions): Promise<readonly [User, User]> {
  const [ann, bob] = [user(options), user(options)];
  const inviter = await ann();
  await (await bob(await inviter.group.invite())).node.close();
  await inviter.node.close();
  return [ann, bob];
}

/** Comes online, catches up, adds items, and leaves once the keeper has them. @returns the items found */
export async function visit(comes: User, adds: number): Promise<number> {
  const { node, group, app, list, add } = await comes();
  await next(app.status$, ({ isCaughtUp }) => isCaughtUp);
  const found = list.items.length;
  await add(adds);
  await next(app.status$, ({ unconfirmed }) => unconfirmed === 0);
  await next(group.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
  await node.close();
  return found;
}

export async function hasItems({ app, list }: Online, count: number): Promise<void> {
  if (list.items.length < count) await next(app.changed$, () => list.items.length >= count);
}
