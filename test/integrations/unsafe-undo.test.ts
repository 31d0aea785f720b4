/** The adapters' refusal of undo libraries, with the real ones. */
import { createRequire } from 'node:module';
import { expect, test } from '@jest/globals';
import { combineReducers, configureStore, type Reducer } from '@reduxjs/toolkit';
import { temporal } from 'zundo';
import { createStore } from 'zustand/vanilla';
import { withGossip } from '../../src/index.ts';
import { reduxState, zustandState } from '../../src/integrations/stores/index.ts';

const { default: undoable } = createRequire(import.meta.url)('redux-undo') as { default: (one: Reducer) => Reducer };
const board: Reducer = (state: unknown = { cards: [] }) => state;

const refusalOf = (library: string) =>
  expect.objectContaining({ code: 'HEARSAY_BAD_CONFIG', message: expect.stringContaining(`README.md#${library}`) });

test('a store with zundo is refused until zundo is paused', () => {
  const store = createStore(temporal(() => ({ cards: [] })));
  const wrap = () => withGossip(store, { state: zustandState(['cards']), hops: 1 });
  expect(wrap).toThrow(refusalOf('zundo'));
  store.temporal.getState().pause();
  expect(wrap).not.toThrow();
});

const wrapperOf = (reducer: Reducer, field: string) => () =>
  withGossip(configureStore({ reducer }), { state: reduxState(reducer, [field]), existing: 'share', hops: 1 });

test.each<[string, Reducer, string]>([
  ['around the root', undoable(board), 'present.cards'],
  ['around a shared slice', combineReducers({ board: undoable(board) }), 'board.present'],
  ['with a shared history', combineReducers({ board: undoable(board) }), 'board'],
])('redux-undo %s is refused', (_, reducer, field) => {
  expect(wrapperOf(reducer, field)).toThrow(refusalOf('redux-undo'));
});

test('redux-undo around a local slice is allowed', () => {
  expect(wrapperOf(combineReducers({ board, draft: undoable(board) }), 'board')).not.toThrow();
});
