/** The adapters' warning of undo libraries, with the real ones. */
import { createRequire } from 'node:module';
import { expect, test } from '@jest/globals';
import { combineReducers, configureStore, type Reducer } from '@reduxjs/toolkit';
import { temporal } from 'zundo';
import { createStore } from 'zustand/vanilla';
import { withGossip, type GossipStore } from '../../src/index.ts';
import { reduxState, zustandState } from '../../src/integrations/stores/index.ts';
import { TestNetwork } from '../support/nodes.ts';
import { eventsOf } from '../extensions/replicas/object/shared.ts';

const { default: undoable } = createRequire(import.meta.url)('redux-undo') as { default: (one: Reducer) => Reducer };
const board: Reducer = (state: unknown = { cards: [] }) => state;

async function warningsOf(agent: GossipStore) {
  const app = await (await new TestNetwork().node('ann')).run('app', agent);
  await app.saved();
  return eventsOf(app, 'unsafe-undo').map(({ reason }) => reason);
}

test('a store with zundo gets one warning, and a store without it none', async () => {
  const [state, empty] = [zustandState(['cards']), () => ({ cards: [] })];
  expect(await warningsOf(withGossip(createStore(temporal(empty)), { state, hops: 1 }))).toEqual([
    expect.stringMatching(/^zundo .*app\.undo\(\)/),
  ]);
  expect(await warningsOf(withGossip(createStore(empty), { state, hops: 1 }))).toEqual([]);
});

test.each<[string, Reducer, string, number]>([
  ['around the root', undoable(board), 'present.cards', 1],
  ['around a shared slice', combineReducers({ board: undoable(board) }), 'board.present', 1],
  ['with a shared history', combineReducers({ board: undoable(board) }), 'board', 1],
  ['around a local slice', combineReducers({ board, draft: undoable(board) }), 'board', 0],
])('redux-undo %s is warned of only if it can restore shared data', async (_, reducer, field, count) => {
  const agent = withGossip(configureStore({ reducer }), {
    state: reduxState(reducer, [field]),
    existing: 'share',
    hops: 1,
  });
  expect(await warningsOf(agent)).toEqual(Array(count).fill(expect.stringMatching(/^redux-undo .*app\.undo\(\)/)));
});
