/** What a page gets that opens now, and what it gets later. */
import { expect, test } from '@jest/globals';
import type { PageSnapshot, PageUpdate, MessageView } from '../../../src/tools/web/page-protocol.ts';
import { ViewModel } from '../../../src/tools/web/view-model.ts';

const message = (id: string, more: Partial<MessageView> = {}): MessageView => ({
  id,
  at: 1,
  text: id,
  mine: true,
  hops: 3,
  fates: [],
  ...more,
});

function opened(picture: ViewModel): readonly [PageSnapshot, PageUpdate[]] {
  const lines: PageUpdate[] = [];
  picture.read((line) => lines.push(line));
  return [lines.shift() as PageSnapshot, lines];
}

test('a page gets everything first, and then only what changed', () => {
  const picture = new ViewModel({ me: { id: 'ann', name: 'Ann', devices: [] }, app: 'gossip', canPractise: false });
  picture.message(message('one'));
  const [all, lines] = opened(picture);
  expect(all).toMatchObject({ is: 'all', messages: [message('one')] });
  picture.message(message('one'));
  const news = message('one', { fates: [{ peer: 'bob', state: 'has' }] });
  picture.message(news);
  expect(lines).toEqual([{ is: 'message', message: news }]);
});

test('a friend with two devices is one person, who has what one of them has', () => {
  const personOf = (device: string): string => device.replace(/-phone$/, '');
  const picture = new ViewModel(
    { me: { id: 'ann', name: 'Ann', devices: [] }, app: 'gossip', canPractise: false },
    personOf,
  );
  picture.message(
    message('one', {
      fates: [
        { peer: 'bob', state: 'away' },
        { peer: 'bob-phone', state: 'has' },
        { peer: 'ann-phone', state: 'has' },
      ],
    }),
  );
  expect(picture.messages.get('one')?.fates).toEqual([{ peer: 'bob', state: 'has' }]);
});

test('the latest 200 messages and events are kept, and the same event again counts', () => {
  const picture = new ViewModel({ me: { id: 'ann', name: 'Ann', devices: [] }, app: 'gossip', canPractise: false });
  for (let i = 0; i < 201; i += 1) {
    picture.message(message(`message ${i}`));
    picture.logActivity('does not answer', 'bob');
    picture.logActivity(`event ${i}`);
  }
  const [{ messages, happenings }] = opened(picture);
  expect([messages.length, messages[0]?.id]).toEqual([200, 'message 1']);
  expect(happenings).toHaveLength(200);
  expect(happenings.find(({ peer }) => peer === 'bob')).toMatchObject({ text: 'does not answer', count: 201 });
});
