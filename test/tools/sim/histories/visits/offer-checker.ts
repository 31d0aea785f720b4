/** After enough visits, no device shows a stale offer or lacks a due one, and each answer has reached its reader. */
import type { postsAt } from './posts.ts';
import type { Town } from './town.ts';
import { OFFER_LIFE_MS, type Visitor } from './visitor.ts';

/** A publication, or with no text a withdrawal. */
interface Version {
  readonly by: Visitor;
  readonly text: string | undefined;
  readonly step: number;
  readonly atMs: number;
  /** `tell` named a label, within which the offer then stays. */
  readonly isForLabel: boolean;
  /** The device showed the offer, which a sibling may have withdrawn unknown to it. */
  readonly isEdit: boolean;
  /** The call has resolved. */
  isSaved: boolean;
}

interface Answer {
  readonly by: Visitor;
  /** The person who can read it. */
  readonly to: string;
  readonly offer: string;
  address?: string;
}

/** What a device shows at its last visit. */
export interface Shown {
  readonly offers: ReturnType<typeof offersAt>;
  readonly posts: ReturnType<typeof postsAt>;
  readonly replies: ReturnType<Visitor['app']['replies']>;
}

export const offersAt = ({ app }: Visitor) => app.items('offer');
/** An offer's id begins with its author's name. */
export const authorOf = (id: string): string => id.split(' ')[0]!;

/** A withdrawal beats a later edit on a device that has not heard of it. */
function hasConcurrentEdit(versions: readonly Version[]): boolean {
  const at = versions.findLastIndex(({ text }) => text === undefined);
  return at >= 0 && versions.slice(at + 1).find(({ by }) => by !== versions[at]!.by)?.isEdit === true;
}

export class OfferChecker {
  readonly answers = new Map<string, Answer>();
  /** A device's label and an offer's id, if the app has called `remove`. */
  readonly hidden = new Set<string>();
  readonly #town: Town;
  /** By the offer's id. */
  readonly #versions = new Map<string, Version[]>();

  constructor(town: Town) {
    this.#town = town;
  }

  begin(by: Visitor, id: string, text: string | undefined): Version {
    const { step, nowMs: atMs } = this.#town;
    const isEdit = offersAt(by).some(({ data }) => data.id === id);
    const version = { by, text, step, atMs, isEdit, isForLabel: typeof by.config.tell === 'object', isSaved: false };
    this.#versions.set(id, [...(this.#versions.get(id) ?? []), version]);
    return version;
  }

  /** A withdrawal that found no item has changed nothing. */
  cancel(id: string, version: Version): void {
    this.#versions.set(id, this.#versions.get(id)?.filter((other) => other !== version) ?? []);
  }

  handled(device: Visitor, text: string, times: number): void {
    const answer = this.answers.get(text);
    if (answer === undefined) this.#town.broke('no-forgery', `${device.label} got "${text}", which nobody wrote`);
    else if (device.person !== answer.to) this.#town.broke('private', `${device.label} has read "${text}"`);
    if (times > 1) this.#town.broke('no-repeat', `${device.label} got "${text}" again`);
  }

  expectSettled(shown: ReadonlyMap<Visitor, Shown>): void {
    for (const [id, versions] of this.#versions) {
      const last = versions.at(-1);
      // A restored or removed device may have edits that no other knows.
      if (last?.isSaved !== true || versions.some(({ by, step }) => by.isRemoved || by.restoredStep >= step)) continue;
      if (hasConcurrentEdit(versions)) continue;
      const current = last.atMs + OFFER_LIFE_MS > this.#town.nowMs ? last.text : undefined;
      this.#expectNoStale(id, last, current, shown);
      if (current !== undefined) this.#expectDue(id, last, shown);
    }
    for (const [device, { offers }] of shown) for (const offer of offers) this.#expectWithinLabel(device, offer);
    for (const [text, answer] of this.answers) this.#expectAnswered(text, answer, shown);
  }

  #expectWithinLabel(device: Visitor, { data, via }: Shown['offers'][number]): void {
    const version = this.#versions.get(data.id)?.find(({ text }) => text === data.text);
    const sender = via && this.#town.find(via);
    if (version === undefined) this.#town.broke('no-forgery', `${device.label} shows "${data.text}"`);
    else if (
      version.isForLabel &&
      sender?.person === version.by.person &&
      device.person !== sender.person &&
      this.#devicesOf(sender).every((one) => this.#town.trust.since(one, 'labels', device) < 0)
    )
      this.#town.broke('audience', `${device.label} shows "${data.text}", which is for a label`);
  }

  #expectNoStale(id: string, last: Version, current: string | undefined, shown: ReadonlyMap<Visitor, Shown>): void {
    const textsAt = (device: Visitor): readonly string[] =>
      shown.get(device)!.offers.flatMap(({ data }) => (data.id === id ? data.text : []));
    for (const [device, { offers }] of shown)
      for (const { data, via } of offers.filter((offer) => offer.data.id === id && offer.data.text !== current)) {
        const sender = this.#town.find(via ?? last.by.id) ?? last.by;
        const isExcused =
          this.#devicesOf(sender).some((one) => one !== device && textsAt(one).includes(data.text)) ||
          this.#town.visitors.some((other) =>
            [device, ...this.#devicesOf(sender)].some((one) => this.#isSevered(one, other)),
          );
        if (!isExcused) this.#town.broke('no-stale', `${device.label} shows "${data.text}", by ${sender.label}`);
      }
  }

  #expectDue(id: string, { by, text }: Version, shown: ReadonlyMap<Visitor, Shown>): void {
    const { trust, visitors, hops } = this.#town;
    const due = new Map([[by, hops]]);
    const queue = [by];
    const isForLabel = this.#versions.get(id)!.some((version) => version.isForLabel);
    for (const sender of queue)
      for (const reader of visitors) {
        const left = due.get(sender)! - (sender.person === reader.person ? 0 : 1);
        if (due.get(sender) === 0 || left <= (due.get(reader) ?? -1)) continue;
        if (sender.isFull || !trust.now(sender, 'tells', reader) || !trust.now(reader, 'hears', sender)) continue;
        if (this.hidden.has(`${reader.label} ${id}`)) continue;
        if (isForLabel && sender.person === by.person && !trust.now(sender, 'labels', reader)) continue;
        if (visitors.some((other) => this.#isSevered(reader, other) || this.#isSevered(sender, other))) continue;
        const texts = shown.get(reader)!.offers.flatMap(({ data }) => (data.id === id ? data.text : []));
        if (texts.join() !== text)
          return this.#town.broke('items-reach', `${reader.label} shows "${texts.join()}", and not "${text}"`);
        due.set(reader, left);
        queue.push(reader);
        this.#town.count('due.offer');
      }
  }

  #expectAnswered(text: string, { by, to, offer, address }: Answer, shown: ReadonlyMap<Visitor, Shown>): void {
    const { visitors } = this.#town;
    const sent = shown.get(by)?.replies.find((reply) => reply.address === address);
    const isLive = this.#versions.get(offer)!.every(({ atMs }) => atMs + OFFER_LIFE_MS > this.#town.nowMs);
    if (sent === undefined || !isLive || visitors.some((one) => visitors.some((other) => this.#isSevered(one, other))))
      return;
    const has = (device: Visitor): boolean => shown.get(device)!.replies.some(({ data }) => data.text === text);
    this.#town.count('due.answer');
    if (sent.state !== 'left' || !visitors.filter(({ person }) => person === to).every(has))
      this.#town.broke('answers-reach', `"${text}" is ${sent.state} (${sent.reason}), and ${to} lacks it`);
  }

  #devicesOf({ person }: Visitor): readonly Visitor[] {
    return this.#town.visitors.filter((device) => device.person === person);
  }

  /** Whether tombstones and replies between these two may have been dropped for good. */
  #isSevered(one: Visitor, other: Visitor): boolean {
    const { trust, hasRelayDropped } = this.#town;
    if (hasRelayDropped || one.isRemoved || one.restoredStep >= 0) return true;
    return trust.wasBlocked(one, other);
  }
}
