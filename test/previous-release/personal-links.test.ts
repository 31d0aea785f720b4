import { describe, expect, test } from '@jest/globals';
import { hasPhoto, linesIn, namesIn, sendPhoto, textOf, type Post } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, today } from './mixed-network.ts';

describe.each(BOTH_ROLES)('at a relay on %s', (_, atRelay) => {
  test.each(BOTH_ROLES)(
    'a personal link from %s opens on the other while nobody is online, also after a key rotation',
    async (_, one, other) => {
      const network = new MixedNetwork({ isOnDisk: true });
      await network.relay(atRelay);
      const ann = await network.page(one, 'Ann');
      const board = await ann.group<Post>('board');
      textOf(ann, board).insert(0, 'agenda');
      await network.settle(sendPhoto(board));
      const link = await network.until(board.invite({ for: 'Bob' }));
      await network.settle(board.invite({ for: 'Eve' }));
      await ann.stop();

      const phone = await network.page(other, 'phone', { name: 'Bob' });
      const onPhone = await phone.accept<Post>(link);
      const text = textOf(phone, onPhone);
      await network.settle(onPhone.send('eggs'));
      expect([namesIn(onPhone), String(text)]).toEqual([['Ann', 'Bob', 'Eve'], 'agenda']);
      expect(await network.until(hasPhoto(onPhone))).toBe(true);
      await phone.stop();

      const again = await (await ann.start()).group<Post>('board');
      await network.settle();
      await network.settle(again.remove(again.people.find(({ name }) => name === 'Eve')!.id));
      expect(ann.problems.splice(0)).toMatchObject(one === today ? [] : [{ name: 'unheard' }]);
      await network.settle(again.send('rice'));
      await ann.stop();

      const onLaptop = await (await network.page(other, 'laptop', { name: 'Bob' })).accept<Post>(link);
      await network.settle();
      expect([namesIn(onLaptop), linesIn(onLaptop)]).toEqual([
        ['Ann', 'Bob'],
        ['Ann: photo', 'Bob: eggs', 'Ann: rice'],
      ]);
    },
  );
});
