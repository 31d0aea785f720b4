/** Order and losses beside the previous release, over real sockets and disks. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import * as today from '../../../../src/index.ts';
import { closedLater } from '../../../extensions/keepers/server/open/earlier-clients.ts';
import { newDir } from '../../../extensions/keepers/server/open/storage/embedded.ts';
import { befriend, next } from '../../../support/nodes.ts';
import { PREVIOUS, versionOf } from '../../../support/version.ts';

const WINDOW = 2 ** 19;
const LINES = Array.from({ length: 100 }, (_, at) => `${at}`.padEnd(at % 2 === 0 ? 100 : 0));

async function open(hearsay: typeof today, dir = newDir()) {
  const options = { dir, listen: 'ws://127.0.0.1:0', direct: false, limits: { maxPayloadWindowBytes: WINDOW } };
  const node = closedLater(await hearsay.createNode(options));
  const run = () => node.run('chat', hearsay.withGossip({}, { marks: hearsay.defineMarks({ line: String }) }));
  return { node, dir, run };
}

/** The lines wait through truncations, which drop a large one. Today's release then sends them to the reader. */
async function afterTruncations(writer: typeof today, reader: typeof today) {
  const [ann, bob] = [await open(writer), await open(reader)];
  await befriend(ann.node, bob.node);
  const chat = await ann.run();
  for (const line of ['large'.padEnd(WINDOW / 10), ...LINES]) await chat.publish('line', line);
  const drafts = await ann.node.run('drafts', { onPoke: ({ data }) => writer.save('draft', data) });
  for (let at = 0; existsSync(join(ann.dir, 'db/journal-0')); at += 1) await drafts.poke('save', `${at}`.padEnd(9_000));
  await ann.node.close();

  const app = await bob.run();
  const seen = { lines: [] as unknown[], missed: [] as unknown[] };
  app.received$.subscribe(({ data }) => seen.lines.push(data));
  app.events$.subscribe(({ name, count }) => name === 'missed' && seen.missed.push(count));
  const all = next(app.received$, () => seen.lines.length === LINES.length);
  await (await open(today, ann.dir)).run();
  await all;
  return seen;
}

test('a journal that the previous release has truncated opens with the lines that it has copied', async () => {
  expect((await afterTruncations(await versionOf(PREVIOUS), today)).lines).toEqual(LINES);
});

test('a reader on the previous release gets the kept lines, and the saved count of the others', async () => {
  expect(await afterTruncations(today, await versionOf(PREVIOUS))).toEqual({ lines: LINES, missed: [1] });
});

test('the long and short lines of a sender on the previous release arrive in order', async () => {
  const [ann, bob, cat] = [await open(await versionOf(PREVIOUS)), await open(today), await open(today)];
  for (const friend of [bob, cat]) await befriend(ann.node, friend.node);
  const chat = await ann.run();
  // Once Cat has them, Bob is offered the long lines, and is pushed the short ones.
  const last = next((await cat.run()).received$, ({ data }) => data === LINES.at(-1));
  for (const line of LINES) await chat.publish('line', line);
  await last;
  const lines: unknown[] = [];
  await next((await bob.run()).received$, ({ data }) => lines.push(data) === LINES.length);
  expect(lines).toEqual(LINES);
});
