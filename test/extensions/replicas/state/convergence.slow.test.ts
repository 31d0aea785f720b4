/** Three devices edit, restart, and get random subsets of each other's changes. `SEED` and `RUNS` choose the seeds. */
import { expect, test } from '@jest/globals';
import { createEntityAdapter } from '@reduxjs/toolkit';
import * as z from 'zod';
import { seededRandom } from '../../../../src/base/random.ts';
import { copyOf, encode, Invalid, textOf } from '../../../../src/extensions/replicas/layer/values.ts';
import { applyChange, defaultsFor } from '../../../../src/extensions/replicas/state/changes.ts';
import { StateSchemas } from '../../../../src/extensions/replicas/state/state-schemas.ts';
import { decodeTree, encodeTree } from '../../../../src/extensions/replicas/state/tree-codec.ts';
import { isGone, valueOf, type TreeNode } from '../../../../src/extensions/replicas/state/tree-node.ts';
import { Tree } from '../../../../src/extensions/replicas/state/tree.ts';
import { firstOrFurther } from '../../../support/nightly.ts';
import { exchange } from '../layer/offline-device.ts';
import {
  BOARD,
  card,
  merged,
  mergedApart,
  StoreDevice,
  withoutAliases,
  type Edit,
  type Loose,
  type Options,
} from './store-device.ts';

const [SEED, RUNS] = [Number(process.env['SEED'] ?? 1), Number(process.env['RUNS'] ?? 8)];

interface Draw {
  readonly below: (bound: number) => number;
  readonly pick: <T>(list: readonly T[]) => T;
}
interface Model extends Options {
  readonly initial: unknown;
  readonly edit: Edit;
  readonly adopts?: boolean;
  readonly always?: Edit;
  readonly atEnd?: Edit;
}

function forSeeds(run: (draw: Draw) => void): void {
  for (const seed of firstOrFurther(Array.from({ length: RUNS }, (_, n) => SEED + n))) {
    const random = seededRandom(seed);
    try {
      run({ below: (bound) => random.below(bound), pick: (list) => list[random.below(list.length)]! });
    } catch (cause) {
      throw new Error(`SEED=${seed}`, { cause });
    }
  }
}

function history({ below, pick }: Draw, { initial, edit, adopts, always, atEnd, ...options }: Model): void {
  const all = [...'abc'].map((name) => {
    const held = copyOf(initial);
    for (let n = adopts === true ? below(4) : 0; n > 0; n -= 1) edit(held);
    const device = new StoreDevice(name, initial, { ...options, held });
    expect(textOf(device.value)).toBe(textOf(held));
    return device;
  });
  for (let turn = 0; turn < 60; turn += 1) {
    const [one, act] = [pick(all), below(12)];
    if (act < 4) one.take(pick(all).disk.log.filter(() => below(4) > 0));
    else if (act === 4) one.checkpoint();
    else if (act === 5) {
      const again = new StoreDevice(one.name, initial, {
        ...options,
        disk: one.save().disk,
        held: pick([initial, one.value]),
      });
      expect(textOf(again.value)).toBe(textOf(one.value));
      all[all.indexOf(one)] = again;
    } else {
      const told = one.events.length;
      for (let n = below(3); n >= 0; n -= 1) {
        edit(one.value);
        // These join within their interval.
        if (n > 0 && below(2) === 0) one.replica.update(true);
      }
      const wanted = withoutAliases(one.value);
      if (below(3) === 0) one.replica.update();
      else one.save();
      const isRefused = one.events.slice(told).some(({ reason }) => reason === 'ambiguous');
      if (options.schemas === undefined && !isRefused) expect(withoutAliases(one.value)).toBe(wanted);
    }
    always?.(one.value);
  }
  // An author answers a lost creation with an edit.
  exchange(...all);
  const value = mergedApart(...all, new StoreDevice('newcomer', initial, options));
  // Devices without a past give the same aliases.
  merged(...all.map(({ name, disk }) => new StoreDevice(`${name}2`, initial, options).take(disk.log)));
  always?.(value);
  atEnd?.(value);
}

const branches = (value: Loose): Loose[] =>
  Object(value) !== value || value instanceof Date ? [] : [value, ...Object.values(value).flatMap(branches)];

function anything({ below, pick }: Draw): Model {
  const leaves = [() => below(3), () => pick(['p', 'q', null, NaN]), () => new Date(below(2))];
  const some = (depth = 0): unknown => {
    const kid = () => some(depth + 1);
    const nested = [
      () => new Set([below(3)]),
      () => new Map([[below(2), 1]]),
      () => ({ id: pick([1, 2, 'x', 'y']), t: below(2), l: [kid()] }),
      () => [kid(), kid()],
      () => ({ p: kid() }),
    ];
    return pick<() => unknown>(depth > 1 ? leaves : [...leaves, ...nested])();
  };
  const edit: Edit = (state) => {
    const [place, key] = [pick(branches(state)), pick(['p', 'q', 't', 'n', '1', '0', 'l', 'id'])];
    if ('size' in place) return place.delete(below(3)) || (place.add ?? place.set).call(place, below(3), some());
    if (!Array.isArray(place)) return below(3) ? (place[key] = some()) : delete place[key];
    if (below(2) || place.length === 0) return place.splice(below(place.length + 1), below(2), some());
    const [item] = place.splice(below(place.length), 1);
    const list = pick(branches(state).filter(Array.isArray));
    return below(4) && list.splice(below(list.length + 1), 0, below(4) ? item : { l: [item] });
  };
  return { initial: { ...BOARD, o: { n: 1 } }, counters: ['o.*', '*.*.t'], atomic: ['p', 'c.*'], edit };
}

test.each([false, true])('any values converge, and each own edit is exact (earlier data: %p)', (adopts) => {
  forSeeds((draw) => history(draw, { ...anything(draw), adopts }));
});

const [item, list] = [z.object({ id: z.string(), t: z.number().optional() }), z.array(z.any()).max(3)];
const [schemas, whole] = [{ 'a.*': item, b: list }, z.object({ a: z.array(item), b: list })];

test('the schemas hold after every batch of changes', () => {
  forSeeds((draw) => history(draw, { ...anything(draw), schemas, always: (state) => whole.parse(state) }));
});

test('a tree whose items move keeps each item and each like once', () => {
  const items = (top: Loose[]): Loose[] => top.flatMap((one) => [one, ...items(one.kids)]);
  const counters = Array.from({ length: 30 }, (_, depth) => `${'*.kids.'.repeat(depth)}*.likes`);
  forSeeds(({ below, pick }) => {
    const likes = new Map<string, number>();
    const someList = (state: Loose[]): Loose[] => pick([state, ...items(state).map(({ kids }) => kids)]);
    const edit: Edit = (state) => {
      const from = someList(state);
      if (from.length === 0) return from.push(card(`i${likes.size}`, { kids: [] })) && likes.set(`i${likes.size}`, 0);
      const one = pick(from);
      if (below(3) === 0) return likes.set(one.id, likes.get(one.id)! + 1) && (one.likes += 1);
      from.splice(from.indexOf(one), 1);
      const to = someList(state);
      return to.splice(below(to.length + 1), 0, one);
    };
    const atEnd: Edit = (state) =>
      expect(
        items(state)
          .map((one) => [one.id, one.likes])
          .sort(),
      ).toEqual([...likes].sort());
    history({ below, pick }, { initial: [], counters, edit, atEnd });
  });
});

test('the ids and the entities of Redux Toolkit always agree', () => {
  forSeeds(({ below, pick }) => {
    const adapter = createEntityAdapter<Loose>(below(2) ? { sortComparer: (a, b) => a.n - b.n } : {});
    const ids = pick<Loose[]>([[1, 2, 3, 4, 5], [...'vwxyz']]);
    const next = (state: Loose) =>
      below(3) ? adapter.upsertOne(state, { id: pick(ids), n: below(9) }) : adapter.removeOne(state, pick(ids));
    const edit: Edit = (state) => Object.assign(state, copyOf(next(copyOf(state))));
    const always: Edit = (state) => expect(state.ids.map(String).sort()).toEqual(Object.keys(state.entities).sort());
    history({ below, pick }, { initial: adapter.getInitialState(), adopts: true, edit, always });
  });
});

test('arbitrary steps break neither the tree, nor the schemas, nor a checkpoint, nor the undo', () => {
  const rules = new StateSchemas(schemas, BOARD);
  forSeeds(({ below, pick }) => {
    const tree = new Tree();
    applyChange(tree, rules, defaultsFor(tree, BOARD).text);
    tree.journal = [];
    const address = () => pick([...tree.nodes.keys()]);
    const key = () => pick(['a', 'c', 'id', 'likes', 'constructor', '0#"x"', '1', 1, null, address()]);
    const value = () => encode(pick([1, 't', null, [], [[]], card('x'), [card('x')], BOARD, { '0#"x"': 1 }]));
    const step = (verb: string) => [
      verb,
      address(),
      ...(verb === 'move' ? [address()] : [key(), value()]),
      pick(['start', 'end', address()]),
    ];
    const isSound = (node: TreeNode): boolean =>
      !isGone(node) &&
      tree.nodes.get(node.address) === node &&
      (node.kids ?? []).every((kid) => kid.parent === node && isSound(kid));
    for (let n = 0; n < 200; n += 1) {
      const steps = Array.from({ length: 1 + below(3) }, () =>
        step(pick(['put', 'set', 'add', 'zero', 'move', 'move', 'remove'])),
      );
      const [text, restored] = [JSON.stringify([1, pick([0, 1, 2, 2]), steps]), decodeTree(encodeTree(tree))];
      for (const each of [tree, restored])
        try {
          applyChange(each, rules, text);
        } catch (error) {
          if (!(error instanceof Invalid)) throw error;
        }
      whole.parse(valueOf(tree.root!));
      expect(isSound(tree.root!) && textOf(valueOf(tree.root!))).toBe(textOf(valueOf(restored.root!)));
    }
    tree.undo();
    expect(valueOf(tree.root!)).toEqual(BOARD);
  });
});
