/** An app's messages that are committed, and have yet to enter the group's log. */
import { expect, jest, test } from '@jest/globals';
import { AppLogView } from '../../../src/extensions/in-group/app-log-view.ts';
import { defineMarks, withGossip } from '../../../src/index.ts';
import { Timed, type Device } from '../groups/support/timed.ts';

const marks = defineMarks({ line: String });

test('the messages that several runs have left enter the log in the order of their calls', async () => {
  const world = new Timed();
  const [ann, bob] = await world.group('Ann', 'Bob');
  const run = ({ node, trip }: Device) => world.until(node.run('chat', withGossip({}, { marks }), { in: trip }));
  const heard: unknown[] = [];
  (await run(bob)).received$.subscribe(({ data }) => heard.push(data));
  const append = jest.spyOn(AppLogView.prototype, 'append').mockRejectedValue(new Error('The group is closing.'));
  for (const lines of ['abc', 'de', 'f']) {
    const app = await run(ann);
    for (const line of lines) await world.until(app.publish('line', line));
    await world.until(app.close());
  }
  append.mockRestore();
  await run(ann);
  await world.settle();
  expect(heard).toEqual([...'abcdef']);
});
