import { expect, test } from '@jest/globals';
import { defineMarks, type Agent } from '../../src/gossip.ts';
import { marks, schemas, Town } from '../extensions/items/lenders.ts';

test('`accept` judges each message of a backlog once, as soon as the app can read it', async () => {
  const town = new Town();
  const judged: unknown[] = [];
  const heard: unknown[] = [];
  let finish = (): void => undefined;
  const busy = new Promise<undefined>((resolve) => (finish = () => resolve(undefined)));
  const agent: Agent = {
    onAgent(wire, sign) {
      const message = marks.heard(wire, sign);
      if (message === undefined) return undefined;
      heard.push(message.data);
      return busy;
    },
  };
  const accept = ({ data }: { readonly data: unknown }): boolean => judged.push(data) > 0 && data !== 'forbidden';
  const ann = await town.lender('Ann');
  const bob = await town.lender('Bob', { agent, accept, marks: defineMarks({ answer: schemas.answer }) });
  await town.befriend(ann, bob);
  for (const text of ['slow', 'known']) await ann.app.publish('answer', text);
  for (const text of ['forbidden', 'allowed']) await ann.app.publish('claim', text);
  await town.pass(1_000);
  await town.stop(bob);
  finish();
  expect(heard.splice(0)).toEqual(['slow']);
  bob.setup = { agent, accept };
  await town.start(bob);
  await town.settle();
  expect(judged).toEqual(['slow', 'known', 'forbidden', 'allowed']);
  expect(heard).toEqual(['slow', 'known', 'allowed']);
});
