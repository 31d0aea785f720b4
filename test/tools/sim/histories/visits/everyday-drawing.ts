/** Draws an everyday history: friends are made, one or two things happen to them between visits, and two meet. */
import type { VisitStep } from './all-steps.ts';
import { Drawing, type Weights } from './drawing.ts';
import { STAY_MS } from './town.ts';

type Steps = Iterable<VisitStep>;

const USUAL: Weights = { say: 12, offer: 4, withdraw: 1, answer: 2, addToList: 1, configure: 0.5, label: 0.5 };
/** The last digit of a seed picks one. The first four also cross with the others. */
const THEMES = ['restore', 'link', 'age', 'kills', 'fill', 'quota', 'unequal', 'move', 'rename', 'bulk'] as const;
type Theme = (typeof THEMES)[number];

export class EverydayDrawing extends Drawing {
  readonly #theme = THEMES[this.town.seed % THEMES.length]!;
  readonly #pairs: { by: string; whom: string }[] = [];

  *steps(): Steps {
    const people = ['Ann', 'Bob', 'Cat', 'Dan'].slice(0, this.#theme === 'bulk' ? 2 : this.pick([2, 3, 3, 3, 4]));
    const quota = this.#theme === 'quota' ? { quotaBytes: 65_536 } : {};
    yield ['addRelay', { relay: 'Ray', ...quota }];
    if (this.#theme === 'unequal' || (!['move', 'rename'].includes(this.#theme) && this.oneIn(5)))
      yield ['addRelay', { relay: 'Roy', ...(this.oneIn(2) && quota) }];
    for (const device of people) yield ['add', { device }];
    for (const [at, whom] of people.slice(1).entries()) yield* this.#befriend(this.pick(people.slice(0, at + 1)), whom);
    yield* this.#visits(2);
    const themes: Theme[] = [this.#theme];
    if (this.oneIn(2)) themes.splice(this.pick([0, 1]), 0, this.pick(THEMES.slice(0, 4)));
    for (const theme of themes) yield* this.#stepsOf(theme);
    yield* this.#visits(2);
    yield* this.#meeting();
    yield ['settle', {}];
  }

  #stepsOf(theme: Theme): Steps {
    return {
      restore: () => this.#newPhone(true),
      link: () => this.#newPhone(false),
      age: () => this.#month(),
      kills: () => this.#visits(4, 1),
      fill: () => this.#fill(),
      quota: () => this.#useUpQuota(),
      unequal: () => this.#spoilOneRelay(),
      move: () => this.#move(),
      rename: () => this.#rename(),
      bulk: () => (this.town.hasList ? this.#longList() : this.#refill()),
    }[theme]();
  }

  *#befriend(by: string, whom: string): Steps {
    const together = this.oneIn(4);
    this.#pairs.push({ by, whom });
    yield ['befriend', { by, whom, together }];
    yield* this.#closeAll();
    if (!together) yield* this.#visit(by);
  }

  *#visits(count: number, killsOneIn = 5): Steps {
    for (let made = 0; made < count; made += 1)
      yield* this.oneIn(8) ? this.#meeting() : this.#visit(this.#anybody(), this.oneIn(killsOneIn));
  }

  *#visit(by: string, isCutShort = false): Steps {
    const pause = (): number => (isCutShort ? this.random.below(700) : this.pause());
    yield ['come', { by }, pause()];
    for (let left = this.random.below(3); left > 0; left -= 1) {
      const [name, args] = this.step(this.name(USUAL), this.town.find(by)!);
      yield [name, args, pause()] as VisitStep;
    }
    yield [isCutShort ? 'kill' : 'close', { by }];
  }

  *#write(by: string, count: number, bytes: number): Steps {
    yield ['come', { by }];
    yield ['repeat', { step: 'say', by, count, n: this.number(count), bytes }];
    yield ['close', { by }];
  }

  *#meeting(): Steps {
    const deviceOf = (name: string) => this.pick(this.town.visitors.filter(({ person }) => person === name));
    const pair = this.pick(this.#pairs);
    const device = deviceOf(pair.by);
    yield ['meet', { by: device.label, whom: deviceOf(pair.whom).label }];
    yield this.step(this.name(USUAL), device);
    yield* this.#closeAll();
  }

  *#closeAll(): Steps {
    for (const { label } of this.town.online) yield ['close', { by: label }];
  }

  *#newPhone(isRestored: boolean): Steps {
    const { label: by, person } = this.pick(this.town.visitors);
    const device = `${person}${this.town.visitors.length}`;
    yield ['come', { by }, STAY_MS];
    if (isRestored) {
      yield ['backUp', { by }];
      yield ['close', { by }];
      yield* this.#visits(this.random.below(2));
    }
    yield [isRestored ? 'restore' : 'link', { by, device }, this.pause()];
    if (this.oneIn(2)) yield ['close', { by }];
    yield ['say', { by: device, n: this.number() }];
    yield* this.#closeAll();
  }

  /** One person goes on writing until the first envelopes have expired. */
  *#month(): Steps {
    const by = this.#anybody();
    for (const days of [20, 12]) {
      yield* this.#write(by, 2, this.pick([0, 2_000]));
      yield* this.#visits(this.random.below(2));
      yield ['absence', { days }];
    }
    yield* this.#write(by, 1, 0);
  }

  *#fill(): Steps {
    const by = this.#anybody();
    yield* this.#write(by, 8, 900);
    for (const { label: relay } of this.town.relays)
      yield ['fillRelay', { relay, leftBytes: this.pick([0, 30_000, 50_000]) }];
    yield* this.#write(by, this.pick([1, 12]), this.pick([900, 900, 5_000]));
  }

  *#useUpQuota(): Steps {
    const by = this.#anybody();
    for (const count of [25, 25, 20]) yield* this.#write(by, count, 900);
  }

  *#spoilOneRelay(): Steps {
    const [relay, other] = this.pick([['Ray', 'Roy'] as const, ['Roy', 'Ray'] as const]);
    const by = this.#anybody();
    yield* this.#write(by, 4, 900);
    const isOnline = this.oneIn(2);
    if (isOnline) yield ['come', { by }, STAY_MS];
    const isFilled = !isOnline && this.oneIn(2);
    if (isFilled) yield ['fillRelay', { relay, leftBytes: 0 }];
    else if (this.oneIn(5)) yield ['switchRelay', { relay }];
    else yield ['slowRelay', { relay, delayMs: this.pick([150, 1_000, 4_000, 600_000]) }];
    yield* this.#write(by, 2, this.pick([0, 40_000]));
    if (!isFilled) return;
    yield ['switchRelay', { relay: other }];
    yield* this.#write(by, 1, 900);
    yield ['switchRelay', { relay: other }];
  }

  *#move(): Steps {
    for (const { label: by } of this.town.visitors) yield ['setKeepers', { by, hosts: ['ray'] }];
    yield ['addRelay', { relay: 'Roy' }];
    if (this.oneIn(2)) yield* this.#rollOut(['roy', 'ray']);
    yield* this.#rollOut(['roy']);
    yield ['nameRelay', { relay: 'Ray', hosts: [] }];
  }

  /** The relay gets a new seed, a second URL, or a new domain. */
  *#rename(): Steps {
    if (this.oneIn(3)) return yield ['replaceRelay', { relay: 'Ray' }];
    const hosts = this.pick([['new'], ['ray', 'new']]);
    yield ['nameRelay', { relay: 'Ray', hosts: ['ray', 'new'] }];
    yield* this.#rollOut(hosts);
    yield ['nameRelay', { relay: 'Ray', hosts }];
  }

  /** A new page reaches the devices one by one. */
  *#rollOut(hosts: readonly string[]): Steps {
    for (const { label: by } of this.town.visitors) {
      yield ['setKeepers', { by, hosts }];
      if (this.oneIn(2)) yield* this.#visit(this.oneIn(2) ? by : this.#anybody());
    }
  }

  /** Short visits bring an old outbox back to a relay that has lost it, and from there to its reader. */
  *#refill(): Steps {
    yield* this.#write('Ann', 1, 0);
    yield ['absence', { days: 20 }];
    yield* this.#write('Ann', 200, 900);
    yield ['absence', { days: this.pick([1, 12, 12]) }];
    yield* this.#visit('Ann');
    yield ['resetRelay', { relay: 'Ray', toBackup: false }];
    yield ['visitBriefly', { by: 'Ann', bytes: 150_000, totalBytes: 220_000 }];
    // The reader also forwards.
    yield ['visitBriefly', { by: 'Bob', bytes: 150_000, totalBytes: 440_000 }];
  }

  /** Short visits bring a newcomer first answers of several bundles. */
  *#longList(): Steps {
    yield ['come', { by: 'Ann' }];
    yield ['repeat', { step: 'addToList', by: 'Ann', count: 25, n: this.number(25), bytes: 36_000 }];
    yield ['close', { by: 'Ann' }];
    yield ['add', { device: 'Eve' }];
    yield ['befriend', { by: 'Ann', whom: 'Eve' }];
    yield ['close', { by: 'Eve' }];
    for (const by of ['Ann', 'Eve']) yield ['visitBriefly', { by, bytes: 600_000, totalBytes: 900_000 }];
  }

  #anybody(): string {
    return this.pick(this.town.visitors).label;
  }
}
