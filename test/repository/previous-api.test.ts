/** A program for the previous release finds each export and member, apart from the breaks in the changelog. */
import { expect, test } from '@jest/globals';
import * as today from '../../src/index.ts';
import { closedLater } from '../extensions/keepers/server/open/earlier-clients.ts';
import { newDir } from '../extensions/keepers/server/open/storage/embedded.ts';
import { PREVIOUS, versionOf } from '../support/version.ts';

function membersOf(object: object | null): string[] {
  if (object === null || object === Object.prototype) return [];
  return [...Object.getOwnPropertyNames(object), ...membersOf(Object.getPrototypeOf(object) as object | null)];
}

async function namesIn(hearsay: typeof today): Promise<string[]> {
  const node = closedLater(await hearsay.createNode({ dir: newDir(), listen: false, direct: false }));
  const app = await node.run('chat', hearsay.withGossip({}, { marks: hearsay.defineMarks({ line: String }) }));
  const tab = hearsay.tabNode({ dir: 'previous-api' });
  const handles = { hearsay, node, app, tab, pals: node.pals, me: node.me, group: await node.group('trip') };
  return Object.entries(handles).flatMap(([name, handle]) => membersOf(handle).map((member) => `${name}.${member}`));
}

test('the main entry and its handles have lost only the names that the changelog lists', async () => {
  const [before, now] = [await namesIn(await versionOf(PREVIOUS)), await namesIn(today)];
  expect(before).toEqual(expect.arrayContaining(['hearsay.withGossip', 'app.publish', 'group.send']));
  expect(before.filter((name) => !now.includes(name))).toEqual(['group.renew']);
});
