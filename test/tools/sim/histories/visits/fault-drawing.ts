/** Draws a history of many visits, with changes of trust and devices, crashes, and relays that fail or lie. */
import type { VisitStep } from './all-steps.ts';
import { Drawing, type Weights } from './drawing.ts';
import { hasExceptions } from './seeds.ts';

const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan', 'Eve'];
const VISITS = 22;
const USUAL: Weights = {
  say: 8,
  offer: 5,
  withdraw: 2,
  answer: 4,
  addToList: 2,
  configure: 2,
  label: 1,
  befriend: 0.3,
};
/** The last digit of a seed picks the steps that come on top of the usual ones. */
const THEMES: readonly Weights[] = [
  {},
  { configure: 8, label: 10, offer: 8, part: 2, befriend: 1 },
  { block: 4, part: 1, configure: 3, hide: 2 },
  { link: 3, remove: 1, part: 0.5 },
  { crashAtWrite: 5, switchRelay: 1.5 },
  { absence: 1.5 },
  { say: 20, offer: 10 },
  { resetRelay: 1.5, backUpRelay: 2, configure: 4, label: 2 },
  { lie: 3, configure: 4, label: 2 },
  { copyDisk: 3, putCopyBack: 2, link: 1 },
];
/** The relay of this theme has room for a few large messages of each device. */
const FULL_THEME = 6;

export class FaultDrawing extends Drawing {
  *steps(): Iterable<VisitStep> {
    const town = this.town;
    // In one history of three, two themes cross.
    const themes = [town.seed % THEMES.length, ...(this.oneIn(3) ? [this.random.below(THEMES.length)] : [])];
    const isFull = themes.includes(FULL_THEME);
    const weights = [USUAL, ...themes.map((theme) => THEMES[theme]!)];
    const people = PEOPLE.slice(0, this.pick([3, 4, 4, 5]));
    const meetsOneIn = this.pick([3, 8, 1_000]);
    for (const relay of this.oneIn(6) ? ['Ray', 'Roy'] : ['Ray'])
      yield ['addRelay', { relay, ...(isFull && { quotaBytes: 65_536 }) }];
    for (const device of people) yield ['add', { device }];
    for (const [at, by] of people.entries())
      for (const whom of people.slice(at + 1).filter((_, gap) => gap === 0 || this.oneIn(4))) {
        yield ['befriend', { by, whom, together: !this.oneIn(4) }];
        yield* [by, whom].map((label): VisitStep => ['leave', { by: label }]);
      }
    for (let visit = 0; visit < VISITS; visit += 1) {
      for (const { label: by } of town.online.filter(() => !this.oneIn(meetsOneIn)))
        yield [this.oneIn(4) ? 'kill' : 'leave', { by }];
      if (hasExceptions(town.seed) && this.oneIn(2)) yield ['throwOnce', { calls: this.random.below(150) }];
      yield ['come', { by: this.pick(town.visitors).label }, this.pause()];
      for (let left = this.random.below(4); left > 0 && town.online.length > 0; left -= 1)
        yield this.step(this.name(...weights), this.pick(town.online), isFull ? [0, 900, 9_000, 30_000] : undefined);
    }
    yield ['settle', { staysFull: this.oneIn(2) }];
  }
}
