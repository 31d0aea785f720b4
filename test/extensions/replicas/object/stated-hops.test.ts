/** A store or a class among friends does not start until its code says how far its changes go. */
import { describe, expect, test } from '@jest/globals';
import { createStore } from 'zustand/vanilla';
import { tabNode, withGossip, type Agent, type SharingOptions } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import { TestNetwork } from '../../../support/nodes.ts';

const REFUSAL = { code: 'HEARSAY_BAD_CONFIG', field: 'hops', message: expect.stringContaining('`{ in: group }`') };

/** Each form has the item `earlier`, which a start erases unless there is no `reset`. */
function formOf(form: string, sharing: SharingOptions = {}): { agent: Agent; items(): readonly string[] } {
  const store = createStore(() => ({ items: ['earlier'] }));
  const list = { add: (item: string) => store.setState(({ items }) => ({ items: [...items, item] })) };
  const methods = { add: String };
  const rules = { methods, reset: () => store.setState({ items: [] }), existing: 'discard', ...sharing } as const;
  const items = (): readonly string[] => store.getState().items;
  if (form === 'methods') return { agent: withGossip(list, rules), items };
  if (form === 'inPlace') return { agent: withGossip(list, { ...rules, inPlace: true }), items };
  if (form === 'replay: false') return { agent: withGossip(list, { methods, replay: false, ...sharing }), items };
  return { agent: withGossip(store, { state: zustandState({ items: [] }), existing: 'discard', ...sharing }), items };
}

describe.each(['state', 'inPlace', 'methods', 'replay: false'])('%s', (form) => {
  test('without `hops` it is refused untouched, and then runs in a group', async () => {
    const node = await new TestNetwork().node('ann');
    const { agent, items } = formOf(form);
    await expect(node.run('list', agent)).rejects.toMatchObject(REFUSAL);
    expect(items()).toEqual(['earlier']);
    await node.run('list', agent, { in: await node.group('team') });
  });

  test('a saved `hops` does not stand in for that of the code, which a new device would lack', async () => {
    const node = await new TestNetwork().node('ann');
    const app = await node.run(
      'list',
      formOf(form, { hops: 1, pinConfig: true }).agent as ReturnType<typeof withGossip>,
    );
    await app.configure({ hops: 2 });
    await app.close();
    await expect(node.run('list', formOf(form).agent)).rejects.toMatchObject(REFUSAL);
  });

  test.each<SharingOptions>([{ hops: 0 }, { tell: 'anybody' }])('it starts with %j', async (sharing) => {
    const node = await new TestNetwork().node('ann');
    await expect(node.run('list', formOf(form, sharing).agent)).resolves.toBeDefined();
  });
});

test('`tab.run` refuses at once, in every tab', () => {
  expect(() => tabNode({ dir: 'hops' }).run('list', formOf('state').agent as never)).toThrow(
    expect.objectContaining(REFUSAL),
  );
});
