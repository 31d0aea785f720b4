import { expect, test } from '@jest/globals';
import { befriend } from '../../support/core-nodes.ts';
import { FORMS, wordsIn } from '../../extensions/replicas/layer/forms.ts';
import { People } from './lists.ts';

test.each(FORMS)('with `%s`, earlier data are unconfirmed, and a newcomer shows them when caught up', async (form) => {
  const people = new People();
  const [ann, bob] = [await people.node('Ann'), await people.node('Bob')];
  await people.until(befriend(ann, bob));
  const app = await ann.run('words', wordsIn(form, {}, ['milk']).agent);
  await app.saved();
  expect(app.status.unconfirmed).toBe(1);
  const words = wordsIn(form, {}, ['eggs']);
  const { changed$, status$ } = await bob.run('words', words.agent);
  let shown = words.all();
  changed$.subscribe(() => (shown = words.all()));
  const caughtUp = new Promise((resolve) => status$.subscribe(({ isCaughtUp }) => isCaughtUp && resolve(shown)));
  expect(await people.until(caughtUp)).toHaveLength(2);
  await people.reaches(app, { unconfirmed: 0 });
});
