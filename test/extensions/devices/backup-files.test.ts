/** A backup holds the user's own files, and says which it leaves out. */
import { chmodSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import type { Attachment, Group } from '../../../src/index.ts';
import { next } from '../../support/nodes.ts';
import { send, start } from './backup-files.ts';

const MIB = 2 ** 20;

const textOf = async (group: Group, attachment: Attachment): Promise<string> =>
  (await group.file(attachment).blob()).text();

test('own files come back with nobody online, also of a closed group; those of friends and taken-back ones stay out', async () => {
  const [ann, bob] = [await start(), await start()];
  const [album, trip] = [await ann.group('album'), await ann.group('trip')];
  const his = await send(await bob.accept(await trip.invite()), 'bobs.jpg', 300_000);
  await trip.file(his).blob();
  const [scan, view, draft] = [
    await send(album, 's', 3),
    await send(trip, 'v', 4),
    await trip.attach(Buffer.from('d')),
  ];
  await album.close();
  await send(trip, 'wrong.jpg', 300_000);
  await trip.takeBack(trip.history.at(-1)!.id);
  const backup = await ann.me.backup();
  expect(backup.leftOut).toEqual([]);
  expect(backup.data.length).toBeLessThan(100_000);
  await Promise.all([ann.close(), bob.close()]);
  const again = await start({ backup });
  const [sameAlbum, sameTrip] = [await again.group('album'), await again.group('trip')];
  const texts = [textOf(sameAlbum, scan), textOf(sameTrip, view), textOf(sameTrip, draft)];
  expect(await Promise.all(texts)).toEqual(['sss', 'vvvv', 'd']);
});

test('a backup names the files that it has no room for, after those of private groups, and those that are damaged', async () => {
  const [ann, bob] = [await start(), await start()];
  const [album, trip] = [await ann.group('album'), await ann.group('trip')];
  await bob.accept(await trip.invite(), { files: { load: 1 } });
  await next(trip.people$, ({ length }) => length === 2);
  await send(album, 'scan.jpg', 2 * MIB);
  const [film, changed] = [await send(trip, 'film.mp4', 63 * MIB), await send(trip, 'changed.txt', 3)];
  const path = await trip.file(changed).path();
  chmodSync(path, 0o600);
  writeFileSync(path, 'abc');
  const { leftOut, data } = await ann.me.backup();
  expect([...leftOut].sort((a, b) => a.size - b.size)).toEqual([
    { group: 'trip', file: changed.file, size: 3, name: 'changed.txt', reason: 'not-here' },
    { group: 'trip', file: film.file, size: 63 * MIB, name: 'film.mp4', reason: 'no-room' },
  ]);
  expect(Math.floor(data.length / MIB)).toBe(2);
});
