/** The part of items that `hearsay` always has: it finds the keyed marks, and loads the rest on demand. */
import type { Mark } from '../../base/agent.ts';
import { expect } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { rulesOf, type MarkCodec } from '../../marks/define-marks.ts';
import { DIRECT_POKE, HEAD_POKE, ITEM_POKES } from '../../marks/reserved-paths.ts';
import type { Keyed } from '../../wrapper/effects/route-effects.ts';
import { fieldsMissing } from '../../wrapper/inner-agent.ts';
import type { ItemsPart } from '../../wrapper/wrapped-run.ts';
import type { ItemRun } from './item-run.ts';

let Run: typeof ItemRun | undefined;

export const loadItems: () => Promise<void> = /* @__PURE__ */ lazily(async () => {
  Run = (await import('./item-run.ts')).ItemRun;
});

/**
 * `undefined` if no mark has a `key`.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function itemsOf(marks: MarkCodec, isDurable: boolean, isFiltered: boolean): ItemsPart | undefined {
  const rules = rulesOf(marks);
  if (rules === undefined || [...rules.values()].every(({ key }) => key === undefined)) return undefined;
  expect(isDurable, 'durable', 'to be true, since a mark has a `key`', isDurable);
  const taken = [...rules.keys()].find((mark) => mark.includes('~'));
  expect(taken === undefined, 'marks', 'to have no `~` in their names, since one has a `key`', taken);
  const keyed = { rules, isFiltered };
  return {
    keyed,
    pokes: pokesOf(keyed),
    endingPokes: [HEAD_POKE],
    load: loadItems,
    begin(inner, code, bowl) {
      if (Run === undefined) throw fieldsMissing(`\`${bowl.agent}\``);
      return new Run(inner, code, keyed, bowl);
    },
    preverify: (run, mark, payload) => (run as ItemRun).preverify(mark, payload),
  };
}

/** An app without a `direct` mark is not open to direct replies, so its outbox downloads none. */
function pokesOf({ rules }: Keyed): readonly Mark[] {
  return [...rules.values()].some(({ direct }) => direct === true) ? [...ITEM_POKES, DIRECT_POKE] : ITEM_POKES;
}
