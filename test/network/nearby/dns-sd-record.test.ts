import { expect, test } from '@jest/globals';
import type { PeerId } from '../../../src/base/ids.ts';
import { readService, serviceOf, type Announcement, type Service } from '../../../src/network/nearby/dns-sd-record.ts';
import { blindedIdOf, topicTag } from '../../../src/network/nearby/blinded-ids.ts';

const ANN = 'a'.repeat(64) as PeerId;
const id = '0123456789abcdef';
const good: Service = { name: `${id}._hearsay._tcp.local`, port: 7_700, text: [] };

test.each<Announcement>([
  { id, port: 1, disguise: undefined, name: undefined },
  { id, port: 65_535, disguise: blindedIdOf(ANN, id).shown, name: 'Ann & Bob 🎈' },
  { id, port: 3, disguise: undefined, name: 'Ann \u{1F469}\u200d\u{1F4BB}' },
  { id, port: 2, disguise: undefined, name: undefined, members: Array<string>(16).fill('0123abcd') },
])('an announcement comes back as it was: $port', (announcement) => {
  expect(readService(serviceOf(announcement))).toEqual(announcement);
});

test.each<[string, Partial<Service>]>([
  ['another service', { name: `${id}._http._tcp.local` }],
  ['a name of another form', { name: `ann._hearsay._tcp.local` }],
  ['port 0', { port: 0 }],
  ['a port past the last', { port: 65_536 }],
])('%s is no announcement', (_name, changed) => {
  expect(readService({ ...good, ...changed })).toBeUndefined();
});

test.each([
  ['name=\u001b[2Jbad'],
  ['name='],
  ['name=   '],
  [`name=${'x'.repeat(65)}`],
  ['pal=xyz'],
  [`pal=${'a'.repeat(33)}`],
  ['__proto__=1'],
  [`in=${'a'.repeat(127)}`],
])('%j is ignored', (text) => {
  expect(readService({ ...good, text: [text] })).toEqual({ id, port: 7_700 });
});

test('a disguise shows another hash for each salt, and its key does not show', () => {
  const one = blindedIdOf(ANN, '0000000000000001');
  const other = blindedIdOf(ANN, '0000000000000002');
  expect(one.shown.slice(16)).not.toBe(other.shown.slice(16));
  expect(one.shown).not.toContain(one.key.slice(0, 8));
  // Whoever knows the id finds both again from what is shown.
  expect(blindedIdOf(ANN, one.shown)).toEqual(one);
});

test('the tag of a topic is another one in each announcement, and its key does not show', () => {
  const [one, other] = [topicTag('topic', id, '10.0.0.1'), topicTag('topic', '0'.repeat(16), '10.0.0.1')];
  expect(one).toEqual({
    tag: expect.stringMatching(/^[0-9a-f]{8}$/),
    key: expect.stringMatching(/^[0-9a-f]{32}$/),
  });
  expect(one.tag).not.toBe(other.tag);
  expect(topicTag('another', id, '10.0.0.1').tag).not.toBe(one.tag);
  // Others cannot repeat an announcement as their own, and so find out who calls.
  expect(topicTag('topic', id, '10.0.0.2').tag).not.toBe(one.tag);
  expect(one.key).not.toContain(one.tag);
});
