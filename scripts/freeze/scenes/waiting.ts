/** Messages of the core that wait on disk: for a listener, for a proxy, and for a member of a room. */
import * as z from 'zod';
import type { HearsayNode, NodeOptions } from '../../../src/index.ts';
import { befriend, Nodes, settle, until, type Library } from '../nodes.ts';
import type { Scene } from '../scene.ts';

/** An app without a handler, so its messages wait until `received$` has a subscriber. Only `secrets` has `pass`. */
export function runNotes({ withGossip }: Library, node: HearsayNode, name: 'notes' | 'secrets') {
  const options = { events: { note: z.string() }, hops: 3, ...(name === 'secrets' && { pass: 'stem' as const }) };
  return node.run(name, withGossip({}, options));
}

/** A close does not wait for the messages that are to stay. */
const QUICK_CLOSE: NodeOptions = { limits: { closeTimeoutMs: 100 } };

/**
 * Bob has read none of Ann's messages: "one" and "two" in `notes`, and "unread" in `secrets`, which came after he had
 * blocked Mal. Ann's "held" in `secrets` has found no proxy.
 */
export const waiting: Scene = {
  name: 'waiting',
  isFor: ({ minor }) => minor >= 13,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder, QUICK_CLOSE);
    const [ann, bob] = [await nodes.start('ann'), await nodes.start('bob')];
    const [notes, secrets] = [
      await runNotes(nodes.library, ann, 'notes'),
      await runNotes(nodes.library, ann, 'secrets'),
    ];
    for (const name of ['notes', 'secrets'] as const) await runNotes(nodes.library, bob, name);
    await befriend(ann, bob);
    await bob.pals.block('a'.repeat(64));
    await settle();
    for (const note of ['one', 'two']) await notes.publish('note', note);
    await secrets.publish('note', 'unread');
    await until(() => [notes, secrets].every(({ status }) => status.unconfirmed === 0));
    await settle();
    await nodes.stop('bob');
    await settle();
    await secrets.publish('note', 'held');
    await nodes.stopAll();
    return {};
  },
};

/** Starts a member of a room. `heard` has the texts that have arrived since. */
export async function enterRoom(nodes: Nodes, host: string, options: NodeOptions = {}) {
  const whisper = {
    schema: z.object({ to: z.string(), text: z.string() }),
    audience: ({ to }: { to: string }) => ({ to: [{ person: to }] }),
  };
  const events = { line: { schema: z.string(), signed: true }, whisper };
  const node = await nodes.start(host, options);
  const shared = nodes.library.withGossip({}, { events, hear: 'anybody', tell: 'anybody', presence: z.string() });
  const app = await node.run('room', shared);
  const member = { node, app, heard: [] as string[], present: 0 };
  app.received$.subscribe(({ data }) => member.heard.push(typeof data === 'string' ? data : data.text));
  app.members$.subscribe(({ all }) => (member.present = all.length));
  await app.present(host);
  return member;
}

/** Bob has heard Ann's line "hello" in a room. He had just left when she whispered "psst". */
export const room: Scene = {
  name: 'room',
  isFor: ({ minor }) => minor >= 13,
  async write({ folder, load }) {
    const nodes = new Nodes(await load('index'), folder, QUICK_CLOSE);
    const bob = await enterRoom(nodes, 'bob');
    const ann = await enterRoom(nodes, 'ann', { bootstrap: bob.node.addresses });
    await until(() => ann.present === 2 && bob.present === 2);
    await ann.app.publish('line', 'hello');
    await until(() => bob.heard.length === 1);
    await nodes.stop('bob');
    await ann.app.publish('whisper', { to: bob.node.id, text: 'psst' });
    await nodes.stopAll();
    return {};
  },
};
