/** `audience` reads the selected chat, which changes while a note for Bob waits in `outgoing`. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { concatMap } from 'rxjs';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { circleOf, printed, type Scene } from './circle.ts';

afterEach(() => void (printed.length = 0));

async function noteThenSwitch(form: 'handlers' | 'agent', change: (one: Message) => Message) {
  const audience = () => ({
    to: [{ person: isBobSelected ? bob.id : cat.id }],
  });
  const outgoing = concatMap((one: Message) => circle.nap(100).then(() => change(one)));
  let isBobSelected = true;
  const all = { form, marks: { note: { schema: String, audience, ...(form === 'agent' && { repeat: true }) } } };
  const scene: Scene = await circleOf('ann-bob ann-cat', { all, ann: { outgoing } });
  const { circle, ann, bob, cat } = scene;
  await ann.say(['for Bob ', 'again for Bob '], 'note');
  isBobSelected = false;
  await ann.say('for Cat ', 'note');
  await circle.pass(2_000);
  return scene;
}

const trimmed = ({ data }: Message): string => (data as string).trim();

describe.each(['handlers', 'agent'] as const)('with %s', (form) => {
  test('a changed note keeps the readers of its call', async () => {
    const { ann, bob, cat } = await noteThenSwitch(form, (one) => ({ ...one, data: trimmed(one) }));
    expect([bob.heard, cat.heard]).toEqual([['for Bob', 'again for Bob'], ['for Cat']]);
    expect([ann.named('failed'), printed]).toEqual([[], []]);
  });

  test('a changed note that cannot be traced is refused', async () => {
    const { ann, bob, cat } = await noteThenSwitch(form, (one) => ({ mark: one.mark, data: trimmed(one) }));
    expect([bob.heard, cat.heard, ann.counted('failed')]).toEqual([[], [], 3]);
    expect(printed).toEqual([expect.stringContaining('Emit `{ ...message, data }`')]);
  });
});
