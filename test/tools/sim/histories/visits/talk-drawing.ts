/** Draws the histories with `pass`, and those with direct replies. */
import type { Name, VisitStep } from './all-steps.ts';
import { Drawing, type Weights } from './drawing.ts';
import { postsAt } from './posts.ts';
import { STAY_MS } from './town.ts';
import type { Visitor } from './visitor.ts';

const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan'];
const VISITS = 16;
const SMALL_QUOTA_BYTES = 65_536;

abstract class TalkDrawing extends Drawing {
  readonly #meetsOneIn = this.pick([2, 4, 1_000]);

  /** Friends and devices know each other before anybody writes, and some have never met. */
  protected *setUp(pairs: readonly string[], withPhones: readonly string[]): Iterable<VisitStep> {
    for (const device of PEOPLE) yield ['add', { device }];
    for (const pair of pairs) {
      const [by, whom] = pair.split(' ') as [string, string];
      yield ['befriend', { by, whom, together: this.oneIn(2) }];
    }
    yield* this.alone(PEOPLE);
    for (const by of withPhones) {
      yield ['come', { by }, STAY_MS];
      yield ['link', { by, device: `${by}2` }, STAY_MS];
    }
    const all = this.town.visitors.map(({ label }) => label);
    yield* this.alone(withPhones.length > 0 ? [...all, ...all] : all);
  }

  /** The last of them stays. */
  protected *alone(devices: readonly string[]): Iterable<VisitStep> {
    for (const by of devices) {
      for (const { label } of this.town.online) yield ['leave', { by: label }];
      yield ['come', { by }, STAY_MS];
    }
  }

  protected *visit(device: Visitor, weights: Weights, sizes: readonly number[]): Iterable<VisitStep> {
    for (const { label: by } of this.town.online.filter(() => !this.oneIn(this.#meetsOneIn)))
      yield [this.oneIn(3) ? 'kill' : 'leave', { by }];
    const by = device.label;
    const crashes = this.oneIn(6);
    yield ['come', { by }, crashes ? 0 : this.pause()];
    if (crashes) yield* this.#crash(device);
    for (let left = this.random.below(4); left > 0 && device.node !== undefined; left -= 1)
      yield this.#step(this.name(weights), device, this.pick(sizes));
  }

  /** The process dies at a write, while it reads what has waited or sends a reply. */
  *#crash(device: Visitor): Iterable<VisitStep> {
    const by = device.label;
    yield ['crashAtWrite', { by, writes: 1 + this.random.below(12), isWritten: this.oneIn(2) }, this.pause()];
    if (device.node !== undefined) yield this.#step('reply', device, 0);
    yield ['kill', { by }];
  }

  #step(name: Name, device: Visitor, bytes: number): VisitStep {
    const { label: by, person } = device;
    const n = this.number();
    const id = this.random.below(2);
    const hops = this.town.passing !== undefined && this.oneIn(4) ? 1 : undefined;
    const posts = postsAt(device).flatMap(({ data }) => (data.id.startsWith(person) ? [] : data.id));
    const words = device.app.replies().flatMap(({ data, isMine }) => (isMine ? [] : data.text));
    const args: Partial<Record<Name, object>> = {
      whisper: { by, n, bytes, hops },
      post: { by, id, n, hops },
      unpost: { by, id, mark: 'post' },
      reply: { by, n, bytes, to: this.pick([...posts, ...words, ...words]) },
      blockSigner: { by, of: this.pick(words) },
    };
    return [name, args[name], this.pause()] as VisitStep;
  }
}

export class PassDrawing extends TalkDrawing {
  *steps(): Iterable<VisitStep> {
    const further = ['Bob Cat', 'Cat Dan'].filter(() => this.oneIn(2));
    yield ['addRelay', { relay: 'Ray' }];
    yield* this.setUp(
      ['Ann Bob', 'Ann Cat', 'Bob Dan', ...further],
      ['Ann', 'Bob'].filter(() => this.oneIn(3)),
    );
    for (let visit = 0; visit < VISITS; visit += 1) {
      if (this.oneIn(5)) yield ['absence', { days: this.pick([0.125, 0.25, 1.25]) }];
      yield* this.visit(this.pick(this.town.visitors), { whisper: 3, post: 4, unpost: 1, reply: 5 }, [0, 0, 2_000]);
    }
    if (this.oneIn(2)) yield* this.#regret();
    yield ['settle', {}];
  }

  /** Somebody withdraws or narrows a post before anybody has read it, perhaps after a crash. */
  *#regret(): Iterable<VisitStep> {
    const by = this.pick(this.town.visitors).label;
    yield* this.alone([by]);
    yield ['post', { by, id: 2, n: this.number() }, this.pause()];
    if (this.oneIn(2)) yield ['kill', { by }];
    yield ['come', { by }, this.pause()];
    yield this.pick<VisitStep>([
      ['unpost', { by, id: 2, mark: 'post' }, STAY_MS],
      ['post', { by, id: 2, n: this.number(), hops: 1 }, STAY_MS],
    ]);
  }
}

/** Bob brings Ann's post to Cat and Dan. Of four seeds in a row, the second has blocks, and the third a small quota. */
export class DirectDrawing extends TalkDrawing {
  *steps(): Iterable<VisitStep> {
    const { town } = this;
    const isTight = town.seed % 4 === 2;
    const weights = { reply: 12, post: 2, unpost: 0.3, blockSigner: town.seed % 4 === 1 ? 2 : 0 };
    const quitsAt = this.pick([0, 0, this.random.below(VISITS), -1]);
    const phones = ['Ann', 'Dan'].filter(() => this.oneIn(2));
    yield ['addRelay', { relay: 'Ray', ...(isTight && { quotaBytes: SMALL_QUOTA_BYTES }) }];
    yield* this.setUp(['Ann Bob', 'Bob Cat', 'Bob Dan', ...(this.oneIn(4) ? ['Ann Cat'] : [])], phones);
    yield* this.alone(['Ann']);
    yield ['post', { by: 'Ann', id: 0, n: this.number() }, STAY_MS];
    yield* this.alone(['Bob', 'Dan']);
    for (let visit = 0; visit < VISITS; visit += 1) {
      if (visit === quitsAt) yield ['quit', { by: 'Bob' }];
      if (this.oneIn(8)) yield ['absence', { days: 1 }];
      const device = this.pick(town.visitors);
      const { label: by } = device;
      if (by === 'Bob') yield ['come', { by }, this.pause()];
      else yield* this.visit(device, weights, isTight ? [0, 8_000, 8_000] : [0, 0, 2_000]);
      if (isTight && this.oneIn(3)) yield ['whisper', { by, n: this.number(), bytes: 25_000 }, STAY_MS];
      if (this.oneIn(12) && ['Ann', 'Dan'].includes(by)) yield ['link', { by, device: `${by}2` }, STAY_MS];
    }
    yield ['settle', { staysFull: isTight && this.oneIn(2) }];
  }
}
