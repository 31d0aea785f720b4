/** A start from a checkpoint that an earlier release wrote. */
import { describe, expect, test } from '@jest/globals';
import { SECOND, THIRD, versionOf } from '../../../support/version.ts';
import { apart, closeAll, heardByBob, lines, start } from './checkpointed-friends.ts';

describe('a friend who was away gets from a directory with a checkpoint', () => {
  test(`all rumors, if ${THIRD} wrote it`, async () => {
    await apart(await versionOf(THIRD), lines('note', 600));
    expect(await heardByBob(600)).toEqual(new Set(lines('note', 600)));
  });

  test(`also those that ${SECOND} has added behind it`, async () => {
    await apart(await versionOf(THIRD), lines('note', 600));
    await (await start(await versionOf(SECOND), 'ann')).app.poke('say', ['later']);
    await closeAll();
    expect(await heardByBob(601)).toEqual(new Set([...lines('note', 600), 'later']));
  });
});
