import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { put, type Operation } from '../../src/store/database/abstract-level-operations.ts';
import { agentKey, AgentPart } from '../../src/store/database/key-layout.ts';
import { nameOf } from '../../src/store/journal/write-behind.ts';
import { isLimit } from '../../src/store/saved-trust.ts';
import type { LoadedTrust, TrustEntries } from '../../src/store/trust-copy.ts';
import { recoverTrust, type CopiedTrust } from '../../src/store/trust-recovery.ts';

const KEYS = [
  ...['/blocked/cat', '/blocked/dan', '/pal/bob', '/pal/cat', '/invite/1'].map((name) =>
    agentKey('pals', AgentPart.saved, name),
  ),
  agentKey('notes', AgentPart.saved, '/~/gossip/config'),
];
const END = 1_000;

const entries: fc.Arbitrary<TrustEntries> = fc
  .tuple(...KEYS.map((key) => fc.option(fc.nat(2).map((value) => put(key, Uint8Array.of(value))))))
  .map((puts) => new Map(puts.flatMap((one) => (one === null ? [] : [[nameOf(one.key), one] as const]))));
const position = fc.constantFrom(END - 1, END, END + 1);
const loaded: fc.Arbitrary<LoadedTrust> = fc.record({
  incarnation: fc.constantFrom('first', 'second'),
  entries,
  replayedAt: fc.array(fc.tuple(fc.constantFrom(...KEYS.map(nameOf)), position)).map((all) => new Map(all)),
  end: position,
  isEmpty: fc.boolean(),
  wasDamaged: fc.boolean(),
});
const copied: fc.Arbitrary<CopiedTrust> = fc.record({
  incarnation: fc.constant('first'),
  entries,
  end: fc.constant(END),
  isClosed: fc.boolean(),
});

function repaired(before: TrustEntries, repairs: readonly Operation[]): TrustEntries {
  const after = new Map(before);
  for (const one of repairs) {
    if (one.type === 'put') after.set(nameOf(one.key), one);
    else after.delete(nameOf(one.key));
  }
  return after;
}

const limitsOf = (all: TrustEntries): string[] => [...all].flatMap(([name, { key }]) => (isLimit(key) ? name : []));
const grantsOf = (all: TrustEntries): TrustEntries => new Map([...all].filter(([, { key }]) => !isLimit(key)));

describe('the recovery of trust', () => {
  test('deletes no block and no config', async () => {
    await fc.assert(
      fc.property(loaded, copied, (found, copy) =>
        recoverTrust(found, copy).repairs.every(({ type, key }) => type === 'put' || !isLimit(key)),
      ),
    );
  });

  test('without a copy, changes nothing, and takes trust for lost exactly after damage', async () => {
    await fc.assert(
      fc.property(loaded, (found) => {
        expect(recoverTrust(found, undefined)).toEqual({ repairs: [], isLost: found.wasDamaged });
      }),
    );
  });

  test('brings a database that is not ahead of the copy back to it, and lets the node go on', async () => {
    await fc.assert(
      fc.property(loaded, copied, (any, copy) => {
        const found = { ...any, incarnation: copy.incarnation, end: Math.min(any.end, END), replayedAt: new Map() };
        const { repairs, isLost } = recoverTrust(found, copy);
        const after = repaired(found.entries, repairs);
        expect(isLost).toBe(false);
        expect(grantsOf(after)).toEqual(grantsOf(copy.entries));
        for (const [name, entry] of copy.entries) expect(after.get(name)).toEqual(entry);
      }),
    );
  });

  test('leaves a sound database alone that is ahead of the copy, as after a release without the copy', async () => {
    await fc.assert(
      fc.property(loaded, copied, (any, copy) => {
        const found = { ...any, incarnation: copy.incarnation, end: END + 1, wasDamaged: false };
        expect(recoverTrust(found, copy)).toEqual({ repairs: [], isLost: false });
      }),
    );
  });

  test('takes trust for lost if a database is damaged that has changed since the copy was closed', async () => {
    await fc.assert(
      fc.property(loaded, copied, (any, copy) => {
        const found = { ...any, incarnation: copy.incarnation, end: END + 1, wasDamaged: true };
        const { repairs, isLost } = recoverTrust(found, { ...copy, isClosed: true });
        return isLost && repairs.every(({ key }) => isLimit(key) && !found.entries.has(nameOf(key)));
      }),
    );
  });

  test('undoes no change that the journal has after the end of the copy', async () => {
    await fc.assert(
      fc.property(loaded, copied, (any, copy) => {
        const { repairs } = recoverTrust({ ...any, incarnation: copy.incarnation }, copy);
        return repairs.every(({ key }) => (any.replayedAt.get(nameOf(key)) ?? 0) < END);
      }),
    );
  });

  test('gives a new database all blocks and configs, and no friend and no invite', async () => {
    await fc.assert(
      fc.property(loaded, copied, (any, copy) => {
        const after = repaired(any.entries, recoverTrust({ ...any, incarnation: 'second' }, copy).repairs);
        expect(limitsOf(after)).toEqual(expect.arrayContaining(limitsOf(copy.entries)));
        expect(grantsOf(after)).toEqual(grantsOf(any.entries));
      }),
    );
  });
});
