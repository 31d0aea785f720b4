/** Compares the product with reference.ts on a history, and shrinks a history on which they disagree. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { dataIn } from '../../../../../src/marks/payload-cbor-codec.ts';
import { historyOf, type History } from './histories.ts';
import { outcomeOf } from './outcome.ts';
import type { Rule } from './reference-statements.ts';
import { referenceOutcome } from './reference.ts';

/** For each rule of the reference, the number of histories in which it decided something. */
export type Tally = Map<string, number>;

/** The fields of the outcome that differ, each with the product's value and the reference's. */
function differences({ creator, signed, reign }: History, rule?: Rule): [string, unknown, unknown][] {
  const reference = referenceOutcome(creator, signed, reign, rule);
  return Object.entries(outcomeOf(creator, signed, reign))
    .map(([field, value]): [string, unknown, unknown] => [field, value, Reflect.get(reference, field)])
    .filter(([, product, expected]) => !isDeepStrictEqual(product, expected));
}

/** Drops ever smaller runs of statements while the disagreement remains (delta debugging). */
function shrunk(history: History): History {
  let { signed } = history;
  for (let run = signed.length >> 1; run > 0; run >>= 1)
    for (let at = signed.length - run; at >= 0; at -= run) {
      const fewer = signed.toSpliced(at, run);
      if (differences({ ...history, signed: fewer }).length > 0) signed = fewer;
    }
  return signed.length < history.signed.length ? shrunk({ ...history, signed }) : history;
}

/** JSON in which bytes are hex, and ids have their first 6 digits. */
function shown(value: unknown): string {
  const json = JSON.stringify(value, (_key, each: unknown) => {
    if (each instanceof Uint8Array) return Buffer.from(each).toString('hex');
    return typeof each === 'bigint' ? String(each) : each;
  });
  return String(json).replace(/([0-9a-f]{6})[0-9a-f]{58,}/g, '$1');
}

/** The seeds from `first` to `last` on which the two implementations disagree. */
export function disagreements(first: number, last: number, tally: Tally): number[] {
  const seeds: number[] = [];
  for (let seed = first; seed <= last; seed += 1) {
    const decisive = new Set<string>();
    const found = differences(historyOf(seed), (name, holds) => {
      if (holds) decisive.add(name);
      return holds;
    });
    if (found.length > 0) seeds.push(seed);
    for (const name of decisive) tally.set(name, (tally.get(name) ?? 0) + 1);
  }
  return seeds;
}

/** A smallest part of the seed's history on which the two disagree, and how. */
export function explain(seed: number): string {
  const history = shrunk(historyOf(seed));
  const statements = history.signed.map((bytes) => {
    const id = createHash('sha256').update(bytes).digest('hex');
    return `  ${shown(id)} by ${shown(bytes.slice(0, 32))}: ${shown(dataIn(bytes.subarray(96)))}`;
  });
  const fields = differences(history).map(
    ([field, product, reference]) => `  ${field}: product ${shown(product)}, reference ${shown(reference)}`,
  );
  return [
    `seed ${seed}, creator ${shown(history.creator)}, reign ${shown(history.reign)}`,
    ...statements,
    ...fields,
  ].join('\n');
}
