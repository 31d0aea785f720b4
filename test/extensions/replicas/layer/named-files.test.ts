import { expect, test } from '@jest/globals';
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { withGossip } from '../../../../src/index.ts';
import { zustandState } from '../../../../src/integrations/stores/index.ts';
import { Timed } from '../../groups/support/timed.ts';
import { versionOf } from '../../../support/version.ts';

const FOURTH = 'f4a55050';
const photos = Array.from({ length: 40 }, (_, at) => ({
  file: `${'a'.repeat(64)}-${at + 1}`,
  key: 'k'.repeat(43),
  name: '',
  type: '',
}));

function albumIn(form: string, wrap: typeof withGossip) {
  const store = createStore(() => ({ photos: [] as unknown }));
  const album = { put: (all: unknown) => store.setState({ photos: all }) };
  const agent =
    form === 'state'
      ? wrap(store, { state: zustandState(['photos']) })
      : wrap(album, { methods: { put: z.any() }, reset: () => store.setState({ photos: [] }), inPlace: true });
  return { store, album, agent: agent as never };
}

test.each(['state', 'inPlace'])('a node of 0.4 applies and forwards calls of %s that list files', async (form) => {
  const [world, old] = [new Timed(), await versionOf(FOURTH)];
  const { startNode } = await versionOf(FOURTH, 'node/node');
  const devices = [await world.device('Ann'), await world.device('Bob', {}, startNode), await world.device('Cat')];
  const twoHops = (wrap: typeof withGossip) =>
    ((app: never, options: object) => wrap(app, { ...options, hops: 2 } as never)) as typeof withGossip;
  const albums = [withGossip, old.withGossip, withGossip].map((wrap) => albumIn(form, twoHops(wrap)));
  await world.until(Promise.all(devices.map(({ node }, at) => node.run('app', albums[at]!.agent))));
  for (const at of [0, 2]) await devices[at]!.befriend(devices[1]!);
  await world.settle();
  albums[0]!.album.put(photos);
  await world.settle();
  expect(albums.map(({ store }) => store.getState().photos)).toEqual([photos, photos, photos]);
});
