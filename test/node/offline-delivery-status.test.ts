import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../src/index.ts';
import { Friends } from '../extensions/groups/support/friends.ts';

test('`reach` names the running apps that keepers do not cover', async () => {
  const [[node]] = await new Friends().group('Ann', 'Bob');
  await node.run('plain', {});
  await node.join({ name: 'topic' });
  const { offline } = node.reach;
  expect(node.reach).not.toHaveProperty('uncovered');
  const gossiping = withGossip({}, { marks: defineMarks({}) });
  const apps = [await node.run('tips', gossiping), await node.run('faces', gossiping)];
  expect(node.reach.uncovered).toEqual(['faces', 'tips']);
  expect(node.reach.offline).toContain(`${offline} Only groups are kept: what you share in "faces", "tips" reaches`);
  await Promise.all(apps.map((app) => app.close()));
  expect(node.reach.offline).toBe(offline);
});
