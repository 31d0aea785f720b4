/** What each device's public API has said about each other device, step by step. */
import type { Whos } from '../../../../../src/wrapper/config.ts';
import type { Visitor } from './visitor.ts';

export const LABEL = 'close';

/** `tells` is what a device owes. `mayTell` also has the friends whom it may presume to be mutual. */
type Question = 'tells' | 'mayTell' | 'hears' | 'blocks' | 'labels' | 'adds' | 'isAdded';
/** All answers that were given during one step. */
type Answers = ReadonlySet<boolean>;

export class TrustLog {
  /** A step without an entry has the last answer of the step before. */
  readonly #changes = new Map<string, { step: number; answer: boolean }[]>();

  get changes(): number {
    return [...this.#changes.values()].flat().length;
  }

  look(device: Visitor, others: readonly Visitor[], step: number): void {
    const { pals, me } = device.node!;
    const { tell, hear } = device.config;
    const [targets, leeches, labelled, blocked] = [pals.targets(), pals.leeches(), pals.targets(LABEL), pals.blocked()];
    const people = pals.people();
    const inviters = pals.waiting().map((link) => device.town.inviters.get(link));
    for (const other of others) {
      const { id } = other;
      const devices = people.find((friend) => friend.devices.includes(id))?.devices ?? [id];
      const isOurs = me.devices.some((own) => own.id === id);
      const blocks = !isOurs && devices.some((one) => blocked.includes(one));
      const hasLabel = isOurs || devices.some((one) => labelled.includes(one));
      const isInherited = this.#staysInherited(device, other, targets.includes(id), leeches.includes(id) || blocks);
      const allows = (whos: Whos): boolean =>
        targets.includes(id) && !blocks && (whos === 'mutuals' ? leeches.includes(id) : whos === 'targets' || hasLabel);
      const tells = isInherited || allows(tell === 'mutuals' && inviters.includes(other) ? 'targets' : tell);
      const answers = {
        tells,
        mayTell: tells || (tell === 'mutuals' && allows('targets') && (isOurs || this.#mayPresume(device, other))),
        hears: allows(hear),
        blocks,
        labels: hasLabel,
        adds: targets.includes(id),
        isAdded: leeches.includes(id),
      };
      for (const [question, answer] of Object.entries(answers)) {
        const changes = this.#of(device, question as Question, other);
        if (answer !== (changes.at(-1)?.answer ?? false)) changes.push({ step, answer });
      }
    }
  }

  now(device: Visitor, question: Question, other: Visitor): boolean {
    return this.#of(device, question, other).at(-1)?.answer ?? false;
  }

  /** The answers from the beginning of one step to the end of another. */
  during(device: Visitor, question: Question, other: Visitor, from: number, to = Infinity): Answers {
    const changes = this.#of(device, question, other);
    const before = changes.findLast(({ step }) => step < from)?.answer ?? false;
    return new Set([before, ...changes.filter(({ step }) => step >= from && step <= to).map(({ answer }) => answer)]);
  }

  /** The step in which the answer last changed. */
  since(device: Visitor, question: Question, other: Visitor): number {
    return this.#of(device, question, other).at(-1)?.step ?? -1;
  }

  wasBlocked(one: Visitor, other: Visitor): boolean {
    return this.since(one, 'blocks', other) >= 0 || this.since(other, 'blocks', one) >= 0;
  }

  /** A new device owes its lines to an inherited friend until it drops that friend, or knows better. */
  #staysInherited(device: Visitor, friend: Visitor, isTarget: boolean, hasNews: boolean): boolean {
    if (isTarget ? hasNews : this.now(device, 'adds', friend)) device.inherited.delete(friend);
    return device.town.isEveryday && device.inherited.has(friend) && typeof device.config.tell === 'string';
  }

  /** The device has had no gesture from a friend, who has added another device of its user. */
  #mayPresume(device: Visitor, friend: Visitor): boolean {
    const hasAdded = (one: Visitor): boolean => this.since(one, 'isAdded', friend) >= 0;
    return !hasAdded(device) && device.town.visitors.some((one) => one.person === device.person && hasAdded(one));
  }

  #of(device: Visitor, question: Question, other: Visitor): { step: number; answer: boolean }[] {
    const key = `${device.label} ${question} ${other.label}`;
    return this.#changes.get(key) ?? this.#changes.set(key, []).get(key)!;
  }
}
