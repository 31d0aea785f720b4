/**
 * Compares who gets each post with whom its author has chosen. A device has got a post once the text is in its app or
 * on its disk, so one that its schema refuses counts, too.
 */
import { authorOf, type Shown } from './offer-checker.ts';
import { feedOf, POST_MARKS, postsAt, type Intent } from './posts.ts';
import type { Town } from './town.ts';
import { LABEL } from './trust-log.ts';
import type { Visitor } from './visitor.ts';

/** A publication, or with no text a withdrawal. */
interface Version extends Intent {
  readonly id: string;
  readonly text: string | undefined;
  readonly by: Visitor;
  readonly step: number;
  /** The hop limits of which one holds. There are several if it has kept one that its device could not show. */
  readonly limits: readonly number[];
  /** The text that the device showed before. */
  readonly replaces: string | undefined;
  /** For each device that has got it, the step in which it did. */
  readonly holders: Map<Visitor, number>;
}

const TEXTS = /<post \d+>/g;
const hopsOf = ({ to, hops }: Intent): number => hops ?? (to === undefined ? Infinity : 1);

export class PostChecker {
  readonly comments: { readonly id: string; readonly text: string }[] = [];
  readonly #town: Town;
  readonly #versions: Version[] = [];
  readonly #settings: { readonly by: Visitor; readonly step: number; readonly hops: number }[] = [];

  constructor(town: Town) {
    this.#town = town;
  }

  follow(device: Visitor): void {
    const feed = feedOf(device);
    feed.config$.subscribe(({ hops }) => this.#settings.push({ by: device, step: this.#town.step, hops }));
    for (const mark of POST_MARKS)
      feed.items$(mark).subscribe((posts) => posts.forEach(({ data }) => this.#got(device, data.text)));
    device.disk.onWrite = (value) => {
      for (const text of Buffer.from(value).toString('latin1').match(TEXTS) ?? []) this.#got(device, text);
    };
  }

  /** @param intent without one, the item keeps its hop limit */
  begin(by: Visitor, id: string, text: string | undefined, intent: Intent | undefined): void {
    const { step } = this.#town;
    const replaces = postsAt(by).find(({ data }) => data.id === id)?.data.text;
    const limits = intent === undefined ? this.#keptLimits(by, id, replaces) : [hopsOf(intent)];
    this.#versions.push({ ...intent, limits, id, text, by, step, replaces, holders: new Map([[by, step]]) });
  }

  cancelLast(): void {
    this.#versions.pop();
  }

  /** Call it once everybody has updated, and has visited often enough. */
  expectSettled(shown: ReadonlyMap<Visitor, Shown>): void {
    for (const id of new Set(this.#versions.map((version) => version.id))) {
      const textAt = (device: Visitor): string =>
        shown
          .get(device)!
          .posts.flatMap(({ data }) => (data.id === id ? data.text : []))
          .join();
      const versions = this.#versions.filter((version) => version.id === id);
      const { by } = versions.at(-1)!;
      const current = versions.find((one) => (one.text ?? '') === textAt(by) && this.#endOf(one) === undefined);
      if (current === undefined) return this.#town.broke('items-last', `${by.label} shows "${textAt(by)}" as ${id}`);
      for (const device of shown.keys())
        if (![current.text, ''].includes(textAt(device)))
          this.#town.broke('no-stale', `${device.label} shows "${textAt(device)}", and its author "${textAt(by)}"`);
      for (const device of current.text === undefined ? [] : this.#dueTo(current)) {
        this.#town.count('due.post');
        if (textAt(device) === '') this.#town.broke('items-reach', `${device.label} lacks "${current.text}"`);
      }
    }
    for (const { id, text } of this.comments)
      for (const [device, { replies }] of shown) {
        const has = replies.some(({ data, isMine }) => data.text === text && !isMine);
        if (device.person === authorOf(id)) this.#town.count('due.comment');
        if (has && device.person !== authorOf(id)) this.#town.broke('private', `${device.label} has read "${text}"`);
        if (!has && device.person === authorOf(id))
          this.#town.broke('answers-reach', `${device.label} lacks "${text}"`);
      }
  }

  /** The limit of the version that the device shows, or of a later or concurrent one of another device. */
  #keptLimits(by: Visitor, id: string, shown: string | undefined): readonly number[] {
    const all = this.#versions.filter((version) => version.id === id);
    const base = all.findLast((one) => (shown === undefined ? one.by === by : one.text === shown));
    const open = all.filter((one) => one.step >= (base?.step ?? 0) || this.#endOf(one) === undefined);
    return [...new Set([...open.flatMap(({ limits }) => limits), ...(base === undefined ? [Infinity] : [])])];
  }

  #got(device: Visitor, text: string): void {
    const version = this.#versions.find((one) => one.text === text)!;
    if (version.holders.has(device)) return;
    this.#town.log(`${device.label} gets "${text}"`);
    version.holders.set(device, this.#town.step);
  }

  /** Call it after each step, when the changes of trust in that step are known. */
  expectWithinAudience(): void {
    for (const version of this.#versions.filter(({ holders }) => [...holders.values()].includes(this.#town.step))) {
      const allowed = this.#town.passing
        ? this.#allowedUnderPass(version)
        : this.#spread(version, (sender, reader, hops) => this.#mostHops(version, sender, reader, hops));
      for (const { label } of [...version.holders.keys()].filter((device) => !allowed.has(device)))
        this.#town.broke('audience', `${label} got "${version.text}" of ${version.by.label}`);
    }
  }

  /** A stem may lead anywhere, unless the post is for friends, or was taken back before anybody had read it. */
  #allowedUnderPass(version: Version): ReadonlySet<Visitor> {
    const town = this.#town;
    const { by, holders, hops } = version;
    const end = this.#endOf(version);
    const firstRead = Math.min(...[...holders].flatMap(([device, step]) => (device === by ? [] : step)));
    if (end?.by === by && town.hasSynced(by, end.step, firstRead - 1)) return new Set([by]);
    return new Set(town.visitors.filter((device) => hops !== 1 || town.areClose(by, device)));
  }

  /** The most hops that the reader may have from this sender, or -1. A change takes back what is unread. */
  #mostHops(version: Version, sender: Visitor, reader: Visitor, hops: number): number {
    const { trust } = this.#town;
    const got = version.holders.get(reader);
    if (got === undefined) return -1;
    if (sender.person === reader.person) return hops;
    const from = Math.max(version.step, this.#town.lastSynced(sender, got) + 1);
    if (!trust.during(sender, 'mayTell', reader, from).has(true)) return -1;
    if (sender.person !== version.by.person) return hops - 1;
    const end = this.#endOf(version);
    if (end?.by === sender && end.step < from) return -1;
    if (!isChosen(version, reader, trust.during(sender, 'labels', reader, from).has(true))) return -1;
    return Math.min(hops, Math.max(...this.#hopsSince(sender, from))) - 1;
  }

  #dueTo(version: Version): ReadonlySet<Visitor> {
    const { trust, passing, visitors } = this.#town;
    if (passing !== undefined) return new Set(visitors.filter((device) => this.#town.areClose(version.by, device)));
    return this.#spread(version, (sender, reader, hops) => {
      const isAuthor = sender.person === version.by.person;
      const left = isAuthor ? Math.min(hops, ...version.limits, ...this.#hopsSince(sender, version.step)) : hops;
      if (left === 0 || !trust.now(sender, 'tells', reader) || !trust.now(reader, 'hears', sender)) return -1;
      if (sender.person === reader.person) return left;
      return isAuthor && !isChosen(version, reader, trust.now(sender, 'labels', reader)) ? -1 : left - 1;
    });
  }

  /** The devices that a version reaches. @param pass gives the hops that are left at the reader, or -1 */
  #spread(version: Version, pass: (sender: Visitor, reader: Visitor, hops: number) => number): ReadonlySet<Visitor> {
    const reached = new Map([[version.by, Math.max(...version.limits)]]);
    const queue = [version.by];
    for (const sender of queue)
      for (const reader of this.#town.visitors) {
        const left = pass(sender, reader, reached.get(sender)!);
        if (left <= (reached.get(reader) ?? -1)) continue;
        reached.set(reader, left);
        queue.push(reader);
      }
    return new Set(queue);
  }

  /** The first version that a user has made in place of this one. Of concurrent ones, any may win. */
  #endOf({ id, text, by, step }: Version): Version | undefined {
    const follows = (next: Version): boolean => next.by === by || (text !== undefined && next.replaces === text);
    return this.#versions.find((next) => next.id === id && next.step > step && follows(next));
  }

  /** Each value that the device's `hops` has had from the beginning of this step on. */
  #hopsSince(device: Visitor, from: number): readonly number[] {
    const own = this.#settings.filter(({ by }) => by === device);
    const before = own.findLastIndex(({ step }) => step < from);
    return own.slice(Math.max(0, before)).map(({ hops }) => hops);
  }
}

function isChosen({ to }: Intent, reader: Visitor, hasLabel: boolean): boolean {
  return to === undefined || to.includes(reader.person) || (to.includes(LABEL) && hasLabel);
}
