/** Draws a history in which people choose the readers of each post, change their settings, and update their app. */
import type { Name, VisitStep } from './all-steps.ts';
import { Drawing, type Weights } from './drawing.ts';
import { POST_MARKS, postsAt } from './posts.ts';
import { STAY_MS } from './town.ts';
import { LABEL } from './trust-log.ts';
import type { Visitor } from './visitor.ts';

const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan'];
const VISITS = 12;
const USUAL: Weights = { post: 10, note: 2, unpost: 1, comment: 3, label: 3, configure: 1, setHops: 1 };
/** The seed picks the steps that come on top of the usual ones. In odd seeds, Ann links a second device. */
const THEMES: readonly Weights[] = [
  {},
  { label: 8 },
  { configure: 4, setHops: 4 },
  { note: 8, setHops: 2 },
  { comment: 8 },
];

export class PostDrawing extends Drawing {
  *steps(): Iterable<VisitStep> {
    const { town } = this;
    const meetsOneIn = this.pick([2, 4, 1_000]);
    const linksAt = town.seed % 2 === 1 ? this.random.below(VISITS / 2) : -1;
    yield* this.#friends();
    for (let visit = 0; visit < VISITS; visit += 1) {
      for (const { label: by } of town.online.filter(() => !this.oneIn(meetsOneIn)))
        yield [this.oneIn(4) ? 'kill' : 'leave', { by }];
      // Ann comes most often, so that her edits and settings meet.
      const device = this.pick(this.oneIn(3) ? town.visitors.filter(({ person }) => person === 'Ann') : town.visitors);
      if (this.oneIn(4)) yield ['update', { by: device.label }];
      yield ['come', { by: device.label }, this.pause()];
      for (let left = this.random.below(5); left > 0; left -= 1)
        yield this.#step(this.name(USUAL, THEMES[town.seed % THEMES.length]!), device);
      if (visit !== linksAt) continue;
      yield ['come', { by: 'Ann' }];
      yield ['link', { by: 'Ann', device: 'Ann2' }, this.pause()];
    }
    if (this.oneIn(2)) yield* this.#regret();
    yield ['settle', {}];
  }

  /** Ann narrows a post before anybody has read it, which single steps rarely add up to. */
  *#regret(): Iterable<VisitStep> {
    const { town } = this;
    const device = this.pick(town.visitors.filter(({ person }) => person === 'Ann'));
    const by = device.label;
    for (const { label } of town.online) yield ['leave', { by: label }];
    yield ['come', { by }, STAY_MS];
    if (!town.trust.now(device, 'labels', town.find('Bob')!)) yield ['label', { by, whom: 'Bob' }];
    yield ['post', { by, id: 2, n: this.number(), to: [LABEL], hops: 2 }, this.pause()];
    yield this.pick<VisitStep>([
      ['label', { by, whom: 'Bob' }, STAY_MS],
      ['setHops', { by, hops: 1 }, STAY_MS],
      ['post', { by, id: 2, n: this.number(), to: ['Cat'] }, STAY_MS],
    ]);
  }

  /** Dan is a stranger to Ann. */
  *#friends(): Iterable<VisitStep> {
    yield ['addRelay', { relay: 'Ray' }];
    for (const device of PEOPLE) yield ['add', { device }];
    const further = ['Bob Cat', 'Cat Dan'].filter(() => this.oneIn(3));
    for (const pair of ['Ann Bob', 'Ann Cat', 'Bob Dan', ...further]) {
      const [by, whom] = pair.split(' ') as [string, string];
      yield ['befriend', { by, whom, together: !this.oneIn(4) }];
      if (this.oneIn(2)) yield ['label', { by, whom }, STAY_MS];
    }
  }

  #step(name: Name, device: Visitor): VisitStep {
    const { label: by, person } = device;
    const friends = this.town.visitors.filter(
      (one) => one.person !== person && this.town.trust.now(device, 'adds', one),
    );
    const whom = this.pick(friends.map((friend) => friend.person)) ?? person;
    const to = this.pick([undefined, undefined, [LABEL], [LABEL], [LABEL], [whom], [LABEL, whom], []]);
    const hops = this.pick([undefined, undefined, 1, 2]);
    const id = this.random.below(2);
    const n = this.number();
    const args: Partial<Record<Name, object>> = {
      post: { by, id, n, to, hops, keeps: this.oneIn(2) },
      note: { by, n, hops },
      unpost: { by, id, mark: this.pick(POST_MARKS) },
      comment: { by, n, id: this.pick(postsAt(device).flatMap(({ data, isMine }) => (isMine ? [] : data.id))) },
      label: { by, whom },
      setHops: { by, hops: 1 + this.random.below(3) },
    };
    return name in args ? ([name, args[name], this.pause()] as VisitStep) : this.step(name, device);
  }
}
