/** Forks that are longer than one page of the repair. */
import { expect, test } from '@jest/globals';
import { forkedIdOf, forkOrigin } from '../../../../src/extensions/groups/messages/duplicate-messages.ts';
import type { MessageLog } from '../../../../src/extensions/groups/messages/message-log.ts';
import { entryContentOf } from '../../../../src/extensions/in-group/app-message-codec.ts';
import { CircleOfV2, type Member } from '../support/circle.ts';

const series = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}${i}`);

const logOf = ({ core }: Member): MessageLog => core.log as MessageLog;

function say(member: Member, texts: readonly string[]): void {
  member.publish('said', (core) => texts.forEach((data) => core.append({ data })));
}

function call(member: Member, texts: readonly string[]): void {
  const session = texts[0]![0]!.repeat(12);
  const contents = texts.map((data, i) => entryContentOf('a', { session, number: i + 1, count: i, mark: 'add', data }));
  member.publish('said', (core) => contents.forEach((content) => core.append(content)));
}

/** Ann's messages and calls that no copy hides, by number. */
function shown(member: Member): string[] {
  const entries = logOf(member).entriesBy(member.creator);
  const copied = new Set(entries.flatMap((entry) => (forkedIdOf(entry) === undefined ? [] : entry.origin)));
  const byOrigin = new Map(
    entries.flatMap((entry) => (copied.has(forkOrigin(entry)) ? [] : [[entry.origin ?? entry.number, entry] as const])),
  );
  return [...byOrigin.values()].map(({ data }) => [data].flat().at(-1) as string);
}

/** Ann writes `lost`, goes back to a copy from before, and writes `again` offline. */
function forked(lost: readonly string[], again: readonly string[], write = say) {
  const circle = new CircleOfV2('Ann', 'Bob', 'Cat');
  const [ann, bob, cat] = circle.members as [Member, Member, Member];
  cat.disconnect();
  write(ann, COMMON);
  const copy = new Map(ann.saved);
  const putBack = (texts: readonly string[]): void => {
    ann.disconnect();
    ann.saved = new Map(copy);
    ann.start();
    write(ann, texts);
  };
  write(ann, lost);
  putBack(again);
  return { circle, ann, bob, cat, putBack };
}

const COMMON = series('c', 3);

function expectAll(members: readonly Member[], ...versions: readonly (readonly string[])[]): void {
  for (const texts of members.map(shown)) expect(texts.toSorted()).toEqual([...COMMON, ...versions.flat()].sort());
}

/** Connects Ann, and delivers packets only until her log has copies. */
function connectUntilCopied(ann: Member, bob: Member): void {
  const { circle } = ann;
  const later = circle.later.bind(circle);
  circle.later = (run) => later(() => (logOf(ann).high(ann.creator) < circle.nowMs ? run() : undefined));
  ann.connect();
  circle.later = later;
  expect(shown(bob)).not.toContain('b0');
}

test.each([
  [600, 'messages', say],
  [1_100, 'calls', call],
])('a fork of %i %s is repaired whole, and each version keeps its order', (count, _, write) => {
  const [lost, again] = [series('a', count), series('b', count)];
  const { ann, bob } = forked(lost, again, write);
  ann.connect();
  expectAll([ann, bob], lost, again);
  expect(shown(bob).filter((text) => text.startsWith('a'))).toEqual(lost);
  expect(shown(bob).filter((text) => text.startsWith('b'))).toEqual(again);
});

test.each([
  [530, 520],
  [520, 530],
])('a restart resumes the repair of %i lost and %i new messages', (lostCount, againCount) => {
  const [lost, again] = [series('a', lostCount), series('b', againCount)];
  const { circle, ann, bob } = forked(lost, again);
  connectUntilCopied(ann, bob);
  expect(shown(ann)).not.toContain('a519');
  ann.restart();
  circle.pass(10_000);
  expectAll([ann, bob], lost, again);
});

test('a long fork is repaired although the member has pruned its start', () => {
  const [lost, again] = [series('a', 600), series('b', 600)];
  const { ann, bob } = forked(lost, again);
  logOf(bob).dropUpTo(ann.creator, COMMON.length + 10);
  ann.connect();
  expectAll([ann], lost.slice(10), again);
  expect(shown(bob).toSorted()).toEqual([...lost.slice(10), ...again.slice(10)].sort());
});

test('a device that goes back to the same copy a second time loses nothing', () => {
  const versions = [series('a', 3), series('b', 3), series('d', 3)] as const;
  const { circle, ann, bob, putBack } = forked(versions[0], versions[1]);
  ann.connect();
  circle.pass(10_000);
  putBack(versions[2]);
  ann.connect();
  circle.pass(10_000);
  expectAll([ann, bob], ...versions);
});

test('a neighbour that never answers does not stop the repair', () => {
  const [lost, again] = [series('a', 520), series('b', 520)];
  const { circle, ann, bob, cat } = forked(lost, again);
  ann.act((core) => core.sync.met(cat.identity.id));
  ann.connect();
  circle.pass(60_000);
  expectAll([ann, bob], lost, again);
});

test('a repaired fork adds no request to later meetings', () => {
  const { circle, ann } = forked(series('a', 530), series('b', 520));
  ann.connect();
  circle.pass(10_000);
  circle.traffic = 0;
  ann.restart();
  expect(circle.traffic).toBeLessThan(2_000);
});
