/** The part of items that `withGossip` always has: it finds the keyed marks, and loads the rest on demand. */
import type { Bowl, Mark } from '../../base/agent.ts';
import { expect } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { rulesOf, type MarkCodec } from '../../marks/define-marks.ts';
import { DIRECT_POKE, ITEM_POKES } from '../../marks/reserved-paths.ts';
import type { Keyed, StaticSettings } from '../../wrapper/effects/route-effects.ts';
import { fieldsMissing, type InnerAgent } from '../../wrapper/inner-agent.ts';
import type { ItemRun } from './item-run.ts';

let Run: typeof ItemRun | undefined;

export const loadItems: () => Promise<void> = /* @__PURE__ */ lazily(async () => {
  Run = (await import('./item-run.ts')).ItemRun;
});

/**
 * `undefined` if no mark has a `key`.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function keyedOf(marks: MarkCodec, isDurable: boolean, isFiltered: boolean): Keyed | undefined {
  const rules = rulesOf(marks);
  if (rules === undefined || [...rules.values()].every(({ key }) => key === undefined)) return undefined;
  expect(isDurable, 'durable', 'to be true, since a mark has a `key`', isDurable);
  const taken = [...rules.keys()].find((mark) => mark.includes('~'));
  expect(taken === undefined, 'marks', 'to have no `~` in their names, since one has a `key`', taken);
  return { rules, isFiltered };
}

/** An app without a `direct` mark is not open to direct replies, so its outbox downloads none. */
export function pokesOf({ rules }: Keyed): readonly Mark[] {
  return [...rules.values()].some(({ direct }) => direct === true) ? [...ITEM_POKES, DIRECT_POKE] : ITEM_POKES;
}

export function beginItems(inner: InnerAgent, code: StaticSettings, keyed: Keyed, bowl: Bowl): ItemRun {
  if (Run !== undefined) return new Run(inner, code, keyed, bowl);
  throw fieldsMissing(`\`${bowl.agent}\``);
}
