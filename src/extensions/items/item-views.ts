/** Builds the lists of `app.items` and `app.replies`. Each list and each element is cached until it changes. */
import type { Mark } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Item, Reply } from '../../marks/item-types.ts';
import { dataIn } from '../../marks/payload-cbor-codec.ts';
import type { ItemContext } from './core/item-context.ts';
import { labelsOf } from './core/readers.ts';
import type { Entry, Showing } from './core/records.ts';
import { Shares } from './core/shares.ts';
import type { ItemCodec } from './item-codec.ts';
import { ItemList } from './item-list.ts';

type Found = { readonly data: unknown } | undefined;
type PersonOf = (device: PeerId) => PeerId | undefined;

export class ItemViews {
  readonly #context: ItemContext;
  readonly #codec: ItemCodec;
  readonly #personOf: PersonOf;
  readonly #byMark = new Shares();
  readonly #lettersByItem = new Shares();
  readonly #lists = new Map<Mark, ItemList>();
  readonly #items = new Map<string, Item>();
  readonly #replies = new Map<string, Reply>();
  #allReplies: readonly Reply[] | undefined;
  #isTrustDue = false;

  constructor(context: ItemContext, codec: ItemCodec, personOf: PersonOf) {
    this.#context = context;
    this.#codec = codec;
    this.#personOf = personOf;
    for (const table of [context.entries, context.bodies, context.secrets])
      table.follow((address) => this.#itemChanged(address));
    context.letters.follow((id, letter) => {
      const item = letter?.item ?? this.#lettersByItem.ownerOf(id);
      this.#lettersByItem.set(id, letter?.item);
      this.#replies.delete(id);
      this.#allReplies = undefined;
      if (item !== undefined) this.#itemChanged(item);
    });
  }

  items(mark: Mark): readonly Item[] {
    this.#codec.expectMark(mark, true);
    if (this.#isTrustDue) this.#reviewTrust();
    const list = this.#lists.get(mark) ?? new ItemList(this.#byMark.keysOf(mark));
    this.#lists.set(mark, list);
    return list.read((address) =>
      this.#byMark.ownerOf(address) === mark ? (this.#items.get(address) ?? this.#itemAt(address)) : undefined,
    );
  }

  replies(): readonly Reply[] {
    if (this.#isTrustDue) this.#reviewTrust();
    this.#allReplies ??= this.#repliesAt([...this.#context.letters.all()].map(([id]) => id));
    return this.#allReplies;
  }

  /** Blocks, the owners of devices, or the config may have changed. */
  trustChanged(): void {
    this.#isTrustDue = true;
  }

  /** All that trust has not changed stays the same object, and so is not decoded, compared or posted again. */
  #reviewTrust(): void {
    const { entries, letters, peers } = this.#context;
    this.#isTrustDue = false;
    this.#lists.clear();
    this.#allReplies = undefined;
    for (const [id, { by, person }] of this.#replies)
      if (peers.isBlocked(by) || this.#authorOf(by).person !== person) this.#replies.delete(id);
    // An unblock may show a reply that has no object yet.
    for (const [id, { item }] of letters.all()) {
      const shown = this.#items.get(item)?.replies;
      if (shown === undefined || this.#replies.has(id)) continue;
      if (this.#replyAt(id) !== undefined || shown.some(({ address }) => address === id)) this.#items.delete(item);
    }
    for (const [address, item] of this.#items)
      if (!this.#isCurrent(item, entries.get(address))) this.#items.delete(address);
  }

  #isCurrent({ address, by, person, via, hops }: Item, entry: Entry | undefined): boolean {
    if (entry === undefined || this.#context.isBlocked(entry) || this.#authorOf(by).person !== person) return false;
    return via === this.#viaOf(address, entry) && hops === this.#audienceOf(address, entry).hops;
  }

  #viaOf(address: string, { via }: Entry): PeerId | undefined {
    return this.#context.secrets.has(address) || this.#context.isDiscreet ? undefined : via;
  }

  #itemChanged(address: string): void {
    const { entries, bodies } = this.#context;
    const mark = bodies.has(address) ? entries.get(address)?.current?.mark : undefined;
    for (const one of [mark, this.#byMark.ownerOf(address)]) if (one !== undefined) this.#listChanged(one, address);
    this.#byMark.set(address, mark);
    this.#items.delete(address);
  }

  #listChanged(mark: Mark, address: string): void {
    const list = this.#lists.get(mark);
    list?.changed(address, this.#items.get(address));
    // This bounds the changes that wait for an app which no longer reads.
    if (list?.isOutdated === true) this.#lists.delete(mark);
  }

  #itemAt(address: string): Item | undefined {
    const { entries, bodies, secrets } = this.#context;
    const entry = entries.get(address);
    const body = bodies.get(address);
    if (entry?.current === undefined || body === undefined || this.#context.isBlocked(entry)) return undefined;
    const { current } = entry;
    const via = this.#viaOf(address, entry);
    const { by } = current;
    const found = this.#dataOf(current, body, () => this.#codec.decodeStored(current, body));
    if (found === undefined) return undefined;
    const isMine = secrets.has(address);
    const item = Object.freeze({
      address,
      data: found.data,
      publishedAt: current.version,
      expiresAt: current.expires,
      isMine,
      ...this.#authorOf(by),
      ...(via !== undefined && { via }),
      ...this.#audienceOf(address, entry),
      replies: this.#repliesAt(this.#lettersByItem.keysOf(address)),
    });
    this.#items.set(address, item);
    return item;
  }

  #repliesAt(ids: readonly string[]): readonly Reply[] {
    const replies = ids.flatMap((id) => this.#replies.get(id) ?? this.#replyAt(id) ?? []);
    return Object.freeze(replies.sort((a, b) => a.sentAt - b.sentAt || (a.address < b.address ? -1 : 1)));
  }

  #replyAt(address: string): Reply | undefined {
    const { letters, peers } = this.#context;
    const letter = letters.get(address);
    if (letter === undefined || peers.isBlocked(letter.by)) return undefined;
    const { item, conversation, mark, payload, sentAt, isMine, by, state, reason } = letter;
    const found = this.#dataOf(letter, payload, () => this.#codec.decode(mark, payload));
    if (found === undefined) return undefined;
    const outcome = { ...(state && { state }), ...(reason !== undefined && { reason }) };
    const { data } = found;
    const reply = Object.freeze({
      address,
      item,
      conversation,
      mark,
      data,
      sentAt,
      isMine,
      ...this.#authorOf(by),
      ...outcome,
    });
    this.#replies.set(address, reply);
    return reply;
  }

  #dataOf({ isShown, changed }: Showing, stored: Uint8Array, decode: () => Found): Found {
    if (!isShown) return this.#context.outputs.get(stored);
    return changed ? { data: dataIn(changed) } : decode();
  }

  #audienceOf(address: string, { reach }: Entry): Pick<Item, 'labels' | 'to' | 'hops'> {
    const context = this.#context;
    const secret = context.secrets.get(address);
    if (secret === undefined) return {};
    const labels = labelsOf(secret);
    const to = secret.audience?.to?.map((reader) => ({ ...reader }));
    // Under `pass`, the entry has the hops of the copy that came back.
    const hops = context.isDiscreet
      ? Math.min(context.gossip.config.hops, secret.hops ?? Infinity, secret.limit?.hops ?? Infinity)
      : context.hopsOf(address, reach);
    return { ...(labels.length > 0 && { labels }), ...(to && { to }), hops };
  }

  #authorOf(by: PeerId | undefined): Pick<Item, 'by' | 'person'> {
    const person = by && this.#personOf(by);
    return { ...(by && { by }), ...(person && { person }) };
  }
}
