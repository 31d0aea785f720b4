import { expect, test } from '@jest/globals';
import { BOB, RouterPair, TOPIC } from '../../../support/router-pair.ts';

test('on a new link pokes go out before watches, because a gesture among them may be what lets the watches in', () => {
  const pair = new RouterPair();
  pair.answerWatch = (answer) => {
    pair.log.push('bob watched');
    answer();
  };
  pair.ann.watch(BOB, TOPIC, '/p', pair.watcher('w'));
  pair.ann.poke(BOB, TOPIC, 'm', new Uint8Array(3), () => undefined);
  pair.connect();
  expect(pair.log.filter((line) => line.startsWith('bob'))).toEqual(['bob poked m', 'bob watched']);
});
