import { expect, test } from '@jest/globals';
import { Device, settle } from './device.ts';

/**
 * Bob's five devices each remove the next one in a circle, concurrently. The phone stays and the tablet is out. Its
 * remover, the watch, was admitted later than the tablet, so Bob's inviter Ann has to confirm that removal.
 */
function circle() {
  const ann = new Device('Ann');
  const phone = ann.invite('phone');
  const [laptop, tablet, desktop] = [phone.link('laptop'), phone.link('tablet'), phone.link('desktop')];
  const watch = phone.link('watch');
  const ring = [phone, laptop, watch, tablet, desktop];
  settle(ann, ...ring);
  for (const [i, one] of ring.entries()) one.remove(ring[(i + 1) % ring.length]!);
  for (const one of ring) ann.hear(one);
  return { ann, phone, laptop, watch, tablet, desktop };
}

test('confirming a removal from a circle of removals lets no removed device back in', () => {
  const { ann, phone, laptop, watch, desktop } = circle();
  const members = ['Ann', 'desktop', 'phone', 'watch'];
  expect(ann.names).toEqual(members);
  ann.tick();
  expect([ann.names, ann.log.mayRead(laptop.id)]).toEqual([members, false]);
  settle(ann, phone, watch, desktop);
  expect([ann.names, phone.names]).toEqual([members, members]);
});

test('a device whose removal from a circle of removals was confirmed cannot remove its remover', () => {
  const { ann, watch, tablet } = circle();
  ann.tick();
  tablet.remove(watch);
  ann.hear(tablet);
  expect(ann.names).toEqual(['Ann', 'desktop', 'phone', 'watch']);
});
