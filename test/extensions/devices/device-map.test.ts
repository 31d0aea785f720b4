/** What all devices of a person know, with what this one is about to write. */
import { expect, test } from '@jest/globals';
import type { GroupHandle } from '../../../src/extensions/groups/api/group-handle.ts';
import { DeviceMap } from '../../../src/extensions/devices/device-map.ts';

test('what was deleted is gone at once, and what was written is there', () => {
  const notes = new DeviceMap({ command: () => new Promise(() => undefined) } as unknown as GroupHandle);
  notes.update(
    new Map([
      ['group/1', 'trip'],
      ['group/2', 'notes'],
    ]),
  );
  void notes.write({ 'group/1': null, 'group/3': 'recipes' });
  expect([notes.get('group/1'), notes.get('group/3')]).toEqual([undefined, 'recipes']);
  expect([...notes.all('group/')]).toEqual([
    ['2', 'notes'],
    ['3', 'recipes'],
  ]);
});
