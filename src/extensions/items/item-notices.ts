/**
 * Tells the agent of new versions, replies and ended items, each in an event of its own. So a handler that fails cannot
 * undo a change of the store, and news that was saved is told after a crash.
 */
import type { Bowl, Effect, Effects, Mark, MarkedData, Sign } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { GOSSIP_ENDED } from '../../marks/name-validation.ts';
import { encodePayload } from '../../marks/payload-cbor-codec.ts';
import { NOT_ACCEPTED } from '../../marks/reserved-paths.ts';
import type { GossipRun } from '../../wrapper/gossip-run.ts';
import type { ShownData } from '../../wrapper/rumor/decode-body.ts';
import type { ChangeGuard } from './change-guard.ts';
import type { ItemContext } from './core/item-context.ts';
import type { ItemCore } from './core/item-core.ts';
import type { LocalLetter, Notice, Showing } from './core/records.ts';
import { wireOf } from './format/item-names.ts';
import type { ItemCodec } from './item-codec.ts';

/** The most of these events in the agent's queue, which must keep room for others (our choice). */
const MAX_QUEUED = 64;

const POISON: Sign = { type: 'fact', mark: 'poison', data: null };

export class ItemNotices {
  readonly #core: ItemCore;
  readonly #context: ItemContext;
  readonly #codec: ItemCodec;
  readonly #gossip: GossipRun;
  readonly #guard: ChangeGuard;
  /** The addresses with news, for which no event is queued yet. */
  readonly #waiting = new Set<string>();
  #queued = 0;
  /** The news that an earlier process may have died of. They pass the crash-loop guard, before all others. */
  readonly #suspects: Set<string>;
  /** The suspects whose events are queued. */
  readonly #guarded = new Set<string>();
  /** The notice that a handler has now. */
  #current: { readonly address: string; readonly notice: Notice } | undefined;
  /** The addresses of unread versions that {@link take} has yet to look at. */
  readonly #unread = new Set<string>();
  #isOutdated = false;

  constructor(core: ItemCore, codec: ItemCodec, gossip: GossipRun, guard: ChangeGuard) {
    const { context } = core;
    this.#core = core;
    this.#context = context;
    this.#codec = codec;
    this.#gossip = gossip;
    this.#guard = guard;
    context.notices.follow(
      (address, notice) => void (notice ? this.#waiting.add(address) : this.#waiting.delete(address)),
    );
    context.entries.follow((address, entry) => {
      if (entry?.current?.isUnread === true && !this.#isOutdated) this.#unread.add(address);
    });
    this.#suspects = new Set(this.#waiting);
  }

  /** The effects that queue the next events. */
  take(): readonly Effect[] {
    const effects: Effect[] = [];
    if (this.#unread.size > 0) this.#reportOutdated();
    for (const address of this.#waiting) {
      const isSuspect = this.#suspects.has(address);
      if (this.#queued >= MAX_QUEUED || (!isSuspect && this.#guarded.size > 0)) break;
      if (this.#suspects.delete(address)) this.#guarded.add(address);
      this.#waiting.delete(address);
      this.#queued += 1;
      const src = this.#sourceOf(address);
      const sign = { type: 'fact', mark: 'later', data: null } as const;
      const guard = isSuspect && { ifPoison: { sign: POISON, detail: { address } } };
      effects.push({ type: 'deliver', wire: wireOf('notice', address), sign, src, bytes: 0, ...guard });
    }
    return effects;
  }

  tell(address: string, sign: Sign, bowl: Bowl): Effects {
    this.settle();
    this.#queued -= 1;
    this.#guarded.delete(address);
    if (sign === POISON) this.#guard.run(() => this.#skipForGood(address));
    const notice = this.#context.notices.get(address);
    if (notice === undefined) return undefined;
    const letter = this.#context.letters.get(address);
    // A later version of the app may know the mark.
    if (letter !== undefined && this.#codec.ruleOf(letter.mark) === undefined) {
      this.#reportUnknown(letter.mark, bowl.src);
      return undefined;
    }
    this.#current = { address, notice };
    const settled = (): readonly Effect[] => (this.settle(), []);
    if (notice.type === 'ended') return this.#gossip.notify(GOSSIP_ENDED, notice.item, bowl, settled);
    const news = notice.type === 'version' ? this.#versionAt(address, bowl) : this.#replyAt(address, bowl);
    return news === undefined ? settled() : this.#gossip.deliver(news.id, news.shown, news.hops, bowl, settled);
  }

  /** Forgets the notice whose handler has ended or failed. */
  settle(): void {
    const current = this.#current;
    const { notices } = this.#context;
    this.#current = undefined;
    if (current !== undefined && notices.get(current.address) === current.notice)
      this.#guard.run(() => notices.delete(current.address));
  }

  /** At a start: `incoming` may have held these at the last close, and an update of the app may accept them. */
  renewHidden(): void {
    const { entries, bodies, letters, notices } = this.#context;
    const unsigned = new Map<Mark, number>();
    for (const [address, { current }] of entries.all()) {
      const body = bodies.get(address);
      if (current !== undefined && body !== undefined && this.#codec.lacksSignature(current))
        unsigned.set(current.mark, (unsigned.get(current.mark) ?? 0) + 1);
      if (current?.isShown !== false || current.isPoison === true || body === undefined) continue;
      if (this.#codec.decodeStored(current, body) !== undefined) notices.set(address, { type: 'version' });
    }
    for (const [address, letter] of letters.all())
      if (!letter.isShown && letter.isPoison !== true && this.#decode(letter) !== undefined)
        notices.set(address, { type: 'reply' });
    for (const [method, count] of unsigned)
      this.#context.report({ name: 'invalid-data', method, reason: 'stored-unsigned', count });
  }

  #reportUnknown(method: Mark, peer: PeerId): void {
    this.#context.report({ name: 'unknown-mark', method, peer });
    if (!this.#isOutdated) this.#context.report({ name: 'outdated' });
    this.#isOutdated = true;
  }

  /** Once in a run. After an update, a version counts as unread until its notice, so the schema decides. */
  #reportOutdated(): void {
    const context = this.#context;
    this.#isOutdated = [...this.#unread].some((address) => {
      const entry = context.entries.get(address);
      const body = context.bodies.get(address);
      if (entry?.current === undefined || body === undefined || context.isBlocked(entry)) return false;
      return this.#codec.decodeStored(entry.current, body) === undefined;
    });
    this.#unread.clear();
    if (this.#isOutdated) context.report({ name: 'outdated' });
  }

  #sourceOf(address: string): PeerId {
    const { entries, letters, setup, isDiscreet } = this.#context;
    const letter = letters.get(address);
    const via = letter?.via === setup.our ? letter.by : (entries.get(address) ?? letter)?.via;
    return isDiscreet || via === undefined ? setup.our : via;
  }

  #skipForGood(address: string): void {
    const { entries, letters, notices } = this.#context;
    const current = entries.get(address)?.current;
    notices.delete(address);
    if (current !== undefined) entries.patch(address, { current: { ...current, isPoison: true } });
    if (letters.has(address)) letters.patch(address, { isPoison: true });
  }

  #versionAt(address: string, bowl: Bowl): News | undefined {
    const { entries, bodies } = this.#context;
    const entry = entries.get(address);
    const body = bodies.get(address);
    if (entry?.current === undefined || body === undefined || this.#context.isBlocked(entry)) return undefined;
    const { current, reach } = entry;
    const found = this.#codec.decodeStored(current, body);
    if (found === undefined) return undefined;
    const { id, mark, by } = current;
    const given = { mark, data: found.data, address, ...(by && { by }) };
    // A replaced version lingers only to bridge an edit on the screen, and this one was never there.
    if (current.isUnread === true && (current.replacedAt !== undefined || !this.#admit(id, given, bowl)))
      return undefined;
    const shown = this.#filtered(given, current, body, (change) => {
      const latest = entries.get(address)?.current;
      if (latest?.id === id && (!latest.isShown || change.changed))
        entries.patch(address, { current: { ...latest, ...change } });
    });
    return shown && { id, shown, hops: reach };
  }

  /** `accept` could not judge an unread version when it came. */
  #admit(id: RumorId, shown: ShownData & { readonly address: string }, bowl: Bowl): boolean {
    const key = this.#codec.keyIn(shown.mark, shown.data);
    if (key === undefined) return false;
    if (this.#gossip.accepts(id, shown, bowl)) {
      this.#guard.run(() => this.#core.read(shown.address, key));
      return true;
    }
    this.#guard.run(() => this.#core.store.drop(shown.address));
    this.#context.report({ name: NOT_ACCEPTED, peer: bowl.src });
    return false;
  }

  #replyAt(address: string, bowl: Bowl): News | undefined {
    const { letters } = this.#context;
    const letter = letters.get(address);
    if (letter === undefined) return undefined;
    const { mark, payload, by, item } = letter;
    const id = address as RumorId;
    const found = this.#decode(letter);
    const given = found && { mark, data: found.data, address, item, ...(by && { by }) };
    if (given !== undefined && this.#gossip.accepts(id, given, bowl)) {
      if (letter.isUnread === true) this.#guard.run(() => letters.patch(address, { isUnread: undefined }));
      const shown = this.#filtered(given, letter, payload, (change) => letters.patch(address, change));
      return shown && { id, shown, hops: 0 };
    }
    if (given === undefined) this.#guard.run(() => this.#core.conversations.setAside(address));
    else this.#guard.run(() => letters.delete(address));
    const event =
      given === undefined
        ? ({ name: 'invalid-data', method: mark, reason: 'bad-reply' } as const)
        : ({ name: NOT_ACCEPTED } as const);
    this.#context.report({ ...event, peer: bowl.src });
    return undefined;
  }

  #decode({ mark, payload, by }: LocalLetter): { readonly data: unknown } | undefined {
    const isFit = !this.#codec.isKeyed(mark) && (this.#codec.ruleOf(mark)?.signed !== true || by !== undefined);
    return isFit ? this.#codec.decode(mark, payload) : undefined;
  }

  /**
   * Calls `show` once `incoming` lets the message through, or at once if the app has no such operator.
   * @returns `undefined` if neither an operator nor a handler needs the message
   */
  #filtered(
    shown: ShownData,
    { wasHandled = false }: Showing,
    stored: Uint8Array,
    show: (change: Partial<Showing>) => void,
  ): ShownData | undefined {
    if (!this.#context.setup.isFiltered) {
      this.#guard.run(() => show({ isShown: true }));
      return wasHandled ? undefined : shown;
    }
    const letThrough = ({ mark, data }: MarkedData): boolean => {
      const change = mark === shown.mark ? savedOutput(data, shown.data) : undefined;
      if (change === undefined && mark === shown.mark) this.#context.outputs.set(stored, { data });
      this.#guard.run(() => show(change ?? { wasHandled: true }));
      return !wasHandled;
    };
    return { ...shown, letThrough };
  }
}

/** `undefined` for an output that is no plain data, such as a `Date` or an instance of a class. */
function savedOutput(output: unknown, input: unknown): Showing | undefined {
  if (output === input) return { isShown: true, changed: undefined };
  const changed = plainBytesOf(output);
  if (changed === undefined) return undefined;
  const before = plainBytesOf(input);
  const isSame = before?.length === changed.length && before.every((byte, at) => byte === changed[at]);
  return { isShown: true, changed: isSame ? undefined : changed };
}

function plainBytesOf(data: unknown): Uint8Array | undefined {
  try {
    return encodePayload(data);
  } catch {
    return undefined;
  }
}

interface News {
  readonly id: RumorId;
  readonly shown: ShownData;
  readonly hops: number;
}
