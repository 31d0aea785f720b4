/** An IME's composition is one step of undo, however long the user looks for a character. */
import { expect, test } from '@jest/globals';
import { TextBinding } from '../../src/integrations/stores/text-binding.ts';
import { StoreDevice } from '../extensions/replicas/state/store-device.ts';

/** A field whose edits are a second apart, and reach the replica in a microtask, as under a session. */
function bound() {
  const device = new StoreDevice('ann', { body: '' }, { text: ['body'] });
  const field = { value: '', selectionStart: null };
  const binding = new TextBinding(() => undefined);
  const { props } = binding;
  binding.update('', (body) => queueMicrotask(() => device.edit((state) => (state.body = body))));
  props.ref(field);
  const type = async (value: string, handler = props.onChange): Promise<void> => {
    field.value = value;
    handler();
    await Promise.resolve();
  };
  const undo = (): unknown => {
    device.past.undo();
    return device.save().value.body;
  };
  return { props, field, type, undo };
}

test('an undo takes back one whole composition, and no edit beside it', async () => {
  const { props, type, undo } = bound();
  await type('>');
  props.onCompositionStart();
  await type('>n');
  await type('>ni');
  await type('>你', props.onCompositionEnd);
  props.onCompositionStart();
  await type('>你h');
  await type('>你好', props.onCompositionEnd);
  await type('>你好!');
  expect([undo(), undo(), undo(), undo()]).toEqual(['>你好', '>你', '>', '']);
});

test('a composition ends when its field is unmounted', async () => {
  const { props, field, type, undo } = bound();
  props.onCompositionStart();
  await type('n');
  props.ref(null);
  props.ref(field);
  await type('no');
  expect(undo()).toBe('n');
});
