/** The two ends of a conversation: holds its keys, and opens and stores the replies for the user. Sans-I/O. */
import type { AgentEvent, Mark } from '../../../base/agent.ts';
import { assert } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { missedEvent } from './item-losses.ts';
import type { Author } from '../../../marks/define-marks.ts';
import {
  authorKeys,
  openReply,
  replierKeys,
  type ConversationKeys,
  type ReplyContent,
  type SealedReply,
} from '../format/reply-format.ts';
import type { DeviceSync } from './device-sync.ts';
import { ExpiredReplies } from './expired-replies.ts';
import { keptUntilOf, type ItemContext } from './item-context.ts';
import { OwnReplies, type Addressee } from './own-replies.ts';
import type { Thread } from './records.ts';
import { ReplyRoom } from './reply-room.ts';
import type { ReplyRoutes } from './reply-routes.ts';
import { Shares } from './shares.ts';
import { MAX_SPARE_WAYS } from './spare-ways.ts';

type Opened = ReplyContent & Pick<ConversationKeys, 'item' | 'conversation'>;

export const NO_ROOM: AgentEvent = /* @__PURE__ */ missedEvent('reply-room', { count: 1 });
const SECRET_BYTES = 32;

export class Conversations {
  readonly own: OwnReplies;
  readonly #context: ItemContext;
  readonly #routes: ReplyRoutes;
  readonly #sync: DeviceSync;
  readonly #room: ReplyRoom;
  readonly #expired: ExpiredReplies;
  readonly #threadsByItem = new Shares();

  constructor(context: ItemContext, routes: ReplyRoutes, sync: DeviceSync) {
    this.own = new OwnReplies(context, routes, sync);
    this.#context = context;
    this.#routes = routes;
    this.#sync = sync;
    this.#room = new ReplyRoom(context);
    this.#expired = new ExpiredReplies(context);
    context.threads.follow((conversation, thread) => this.#threadsByItem.set(conversation, thread?.item));
    context.entries.follow((item, entry) => entry?.current && this.#extend(item, entry.current.expires));
  }

  /** `undefined` unless the address is that of somebody else's item or reply, and has not expired. */
  addressee(address: string): Addressee | undefined {
    const { letters, threads, secrets, setup, nowMs } = this.#context;
    const letter = letters.get(address);
    if (letter === undefined) return this.#toAuthor(address, this.#threadsByItem.oldestOf(address));
    if (letter.isMine || this.#context.endWith(letter.item, letter.until) <= nowMs) return undefined;
    if (threads.has(letter.conversation)) return this.#toAuthor(letter.item, letter.conversation);
    const secret = secrets.get(letter.item);
    // A thread that release 0.7 saved has ended with the version that began it.
    if (secret === undefined) return this.#toAuthor(letter.item, this.#threadsByItem.oldestOf(letter.item));
    const keys = authorKeys(setup.scope, letter.item, secret.seed, letter.conversation);
    return keys && { keys, to: address, way: letter };
  }

  /** @returns the reply's address */
  send(addressee: Addressee, mark: Mark, payload: Uint8Array, author: Author | undefined): string {
    if (addressee.thread !== undefined) this.#keep(addressee.keys.conversation, addressee.thread);
    return this.own.send(addressee, mark, payload, author);
  }

  /** @returns a reason, if the sender must learn that the reply has not arrived */
  receive(reply: SealedReply, from: PeerId | undefined): string | undefined {
    const context = this.#context;
    if (context.letters.get(reply.id)?.isMine === true) return void this.own.cameBack(reply, from);
    if (!this.#isNews(reply)) return void this.#noteCopy(reply.id, from);
    const opened = this.#open(reply);
    if (opened === undefined) return this.#passOn(reply, from);
    const share = context.shareOf(from);
    if (this.#room.fits(share, opened.payload.length)) return void this.#store(reply, opened, from, share, from);
    // A refusal would show who can open the reply.
    return context.isDiscreet ? void context.report(NO_ROOM) : 'full';
  }

  /**
   * Takes a reply that its signer has brought, and never sends it on. The answer does not depend on the keys here, so
   * nobody can probe for the author of an unsigned item.
   */
  receiveDirect(reply: SealedReply, from: PeerId): 'full' | undefined {
    const context = this.#context;
    const share = this.#room.shareOfDirect(from);
    if (context.isDiscreet || !this.#isNews(reply)) return undefined;
    if (!this.#room.fits(share, reply.bytes.length)) return 'full';
    const opened = this.#open(reply);
    // Until a friend brings a copy, the way back ends here.
    if (opened?.by === from && context.isDirect(opened.mark))
      this.#store(reply, opened, from, share, context.setup.our);
    return undefined;
  }

  /** Another device has sent keys, among them the secrets of these items. */
  retryEarly(items: readonly string[]): void {
    for (const [reply, from] of this.#routes.takeEarly(items, (early) => this.#keysFor(early) !== undefined))
      if (this.receive(reply, from) === 'full') this.#context.report(NO_ROOM);
  }

  /** Keeps a reply for a version of the app that can read it. */
  setAside(id: string): void {
    this.#context.letters.patch(id, { isUnread: true });
    this.makeRoom();
  }

  trustChanged(): void {
    this.#room.trustChanged();
  }

  makeRoom(): void {
    const evicted: string[] = [];
    for (let oldest = this.#room.surplus; oldest !== undefined; oldest = this.#room.surplus) {
      this.remove(oldest);
      evicted.push(oldest);
    }
    this.#context.reportEvicted(evicted, 'hidden-replies');
  }

  /** @returns whether there was such a reply */
  remove(id: string): boolean {
    const { letters, expiredLetters, notices } = this.#context;
    if (!letters.has(id) && !expiredLetters.has(id)) return false;
    expiredLetters.delete(id);
    letters.delete(id);
    notices.delete(id);
    return true;
  }

  sweep(): void {
    const { letters, expiredLetters, nowMs } = this.#context;
    for (const id of letters.due(nowMs)) this.#onDue(id);
    this.own.sweep();
    expiredLetters.deleteDue(nowMs);
    this.#expired.makeRoom();
  }

  #passOn(reply: SealedReply, from: PeerId | undefined): 'no-route' | undefined {
    const { peers, setup, isDiscreet, isRecovering } = this.#context;
    const way = this.#routes.wayTo(reply.to);
    if (way !== undefined && reply.expires <= way.until) return void this.#routes.forward(reply, from, way);
    const mayGetKeys = isRecovering || peers.devicesOf(setup.our).length > 0;
    // Only a restored device has lost keys and ways, and only a friend's reply was meant to come through it.
    const hasLostWay = setup.restore !== undefined && (from === undefined || peers.isPal(from));
    if (mayGetKeys || hasLostWay) this.#routes.holdEarly(reply, from);
    if (hasLostWay && !mayGetKeys) this.#context.report(missedEvent('reply-key', { count: 1 }));
    return isDiscreet || hasLostWay ? undefined : 'no-route';
  }

  #onDue(id: string): void {
    const { letters, nowMs } = this.#context;
    const letter = letters.get(id);
    assert(letter !== undefined, 'only a stored reply has a deadline');
    const keptUntil = this.#context.endWith(letter.item, keptUntilOf(letter));
    if (keptUntil > nowMs) return letters.patch(id, { keptUntil });
    this.remove(id);
    this.#expired.hold(id, { ...letter, keptUntil });
  }

  #isNews({ id, to, conversation, expires }: SealedReply): boolean {
    const { routes, letters, threads, nowMs } = this.#context;
    const item = threads.get(conversation)?.item ?? routes.get(to)?.item ?? to;
    return this.#context.endWith(item, expires) > nowMs && !routes.has(id) && !letters.has(id);
  }

  #open(reply: SealedReply): Opened | undefined {
    const keys = this.#keysFor(reply);
    const content = keys && openReply(keys, reply);
    return keys && content && { ...content, item: keys.item, conversation: keys.conversation };
  }

  #store(reply: SealedReply, opened: Opened, from: PeerId | undefined, share: string, back: PeerId | undefined): void {
    const context = this.#context;
    const { id, expires: until } = reply;
    const via = context.viaOf(back);
    const wasCrowded = this.#room.isCrowded(share);
    this.#routes.remember(reply, from, { item: opened.item, via, isOpened: true });
    if (context.peers.isBlocked(opened.by)) return;
    const keptUntil = context.endWith(opened.item, until);
    context.letters.set(id, { ...opened, isMine: false, until, keptUntil, via, share, isShown: false });
    context.notices.set(id, { type: 'reply' });
    this.#sync.share('letter', id);
    if (wasCrowded || !this.#room.isCrowded(share)) return;
    const reason = 'further replies that come this way will be refused, unless the app removes some';
    context.report({ name: 'nearly-full', reason, ...(from && !context.isDiscreet && { peer: from }) });
  }

  /** Another friend has brought a question again, and so is one more way for its answers. */
  #noteCopy(id: string, from: PeerId | undefined): void {
    const { letters, routes, secrets, peers, isDiscreet } = this.#context;
    const letter = letters.get(id);
    if (letter?.isMine !== false || from === undefined || isDiscreet || !secrets.has(letter.item)) return;
    const { via, otherVias = [], by } = letter;
    const friend = peers.personOf(from);
    if (peers.isOwn(from) || peers.isBlocked(by) || [via, ...otherVias].includes(friend)) return;
    if (peers.isOwn(via)) for (const table of [letters, routes]) table.patch(id, { via: friend });
    else if (otherVias.length < MAX_SPARE_WAYS) letters.patch(id, { otherVias: [...otherVias, friend] });
    else return;
    this.own.follow(id, letter, friend);
  }

  /** A conversation lasts as long as the latest version of its item. */
  #extend(item: string, until: number): void {
    const { threads } = this.#context;
    this.#routes.extend(item, until);
    this.#expired.restore(item, until);
    for (const conversation of this.#threadsByItem.keysOf(item))
      if ((threads.get(conversation)?.until ?? until) < until) threads.patch(conversation, { until });
  }

  #toAuthor(item: string, conversation: string | undefined): Addressee | undefined {
    const { entries, threads, secrets, setup, nowMs } = this.#context;
    const { current, via, firstVia, spares, signers } = entries.get(item) ?? {};
    const known = conversation === undefined ? undefined : threads.get(conversation);
    const replyKey = known?.replyKey ?? current?.replyKey;
    const until = Math.max(known?.until ?? 0, current?.expires ?? 0);
    if (replyKey === undefined || secrets.has(item) || until <= nowMs) return undefined;
    const secret = known?.secret ?? setup.draw(SECRET_BYTES);
    const thread = { secret, item, replyKey, via: via ?? known?.via, until };
    const keys = replierKeys(setup.scope, item, replyKey, secret);
    const way = { ...thread, firstVia, otherVias: spares?.map((spare) => spare.via), by: signers?.at(-1) };
    return keys && { keys, to: item, way, thread };
  }

  #keep(conversation: string, thread: Thread): void {
    const isNews = thread.until > (this.#context.threads.get(conversation)?.until ?? 0);
    this.#context.threads.set(conversation, thread);
    if (isNews) this.#sync.share('thread', conversation);
  }

  /** A reply cannot outlast its item's records, which remember that it has come. */
  #keysFor({ to, conversation, expires }: SealedReply): ConversationKeys | undefined {
    const { threads, secrets, setup } = this.#context;
    const secret = secrets.get(to);
    if (secret !== undefined)
      return expires <= secret.until ? authorKeys(setup.scope, to, secret.seed, conversation) : undefined;
    const thread = threads.get(conversation);
    if (thread === undefined || expires > this.#context.endWith(thread.item, thread.until)) return undefined;
    return replierKeys(setup.scope, thread.item, thread.replyKey, thread.secret);
  }
}
