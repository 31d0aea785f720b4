/** Seals the user's replies, sends them through friends and mailboxes, and tracks their states. Sans-I/O. */
import type { Mark } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Author } from '../../../marks/define-marks.ts';
import { DIRECT_POKE } from '../../../marks/reserved-paths.ts';
import { wireOf } from '../format/item-names.ts';
import {
  MAX_TIME,
  NONCE_BYTES,
  parseReply,
  sealReply,
  type ConversationKeys,
  type SealedReply,
} from '../format/reply-format.ts';
import type { DeviceSync } from './device-sync.ts';
import type { ItemContext } from './item-context.ts';
import type { LocalLetter, Thread } from './records.ts';
import type { ReplyRoutes, Way } from './reply-routes.ts';
import { Shares } from './shares.ts';
import { MAX_SPARE_WAYS } from './spare-ways.ts';

/** All that sealing a reply needs. Making one changes nothing. */
export interface Addressee {
  readonly keys: ConversationKeys;
  readonly to: string;
  readonly way: Way;
  /** Set if the user is the replier. */
  readonly thread?: Thread;
}

/** The reasons with which this node or the peer gives up a poke. With any other, the peer may take no such pokes. */
export const GIVEN_UP: readonly string[] = ['expired', 'blocked', 'full', 'no-route'];
/** The most devices of the other end that get a direct copy (our choice). */
const MAX_MAILBOXES = 3;
/** Under `pass`, each further way shows the replier to another friend, so it waits this long (our choice). */
const SILENCE_MS = 86_400_000;
/** The time that a start leaves for an answer which waits at a friend or a relay (our choice). */
const CATCH_UP_MS = 10_000;

export class OwnReplies {
  readonly #context: ItemContext;
  readonly #routes: ReplyRoutes;
  readonly #sync: DeviceSync;
  readonly #byConversation = new Shares();
  readonly #waiting = new Set<string>();

  constructor(context: ItemContext, routes: ReplyRoutes, sync: DeviceSync) {
    this.#context = context;
    this.#routes = routes;
    this.#sync = sync;
    context.letters.follow((id, letter) => {
      this.#byConversation.set(id, letter?.conversation);
      if (letter === undefined) context.silences.delete(id);
      // Keeping the page open makes no room for a direct copy.
      if (letter?.state === 'waiting' && letter.isWithFriend !== true) this.#waiting.add(id);
      else this.#waiting.delete(id);
    });
  }

  /** Keeping the page open brings nothing to a former friend who never knew this device. */
  get unconfirmed(): number {
    const { letters, peers } = this.#context;
    const isInVain = (ways: readonly PeerId[] = []): boolean =>
      ways.length > 0 && ways.every((peer) => peers.isUnaware?.(peer) === true);
    return [...this.#waiting].filter((id) => !isInVain(letters.get(id)?.ways)).length;
  }

  /** @returns the reply's address */
  send(addressee: Addressee, mark: Mark, payload: Uint8Array, author: Author | undefined): string {
    const context = this.#context;
    const { letters, peers, setup } = context;
    const { keys, to, way, thread } = addressee;
    const { item, conversation } = keys;
    const { until } = way;
    const keptUntil = context.endWith(item, until);
    const content = { mark, payload, sentAt: this.#nextTime(conversation), by: author?.our };
    const reply = sealReply(keys, { to, expires: until, nonce: setup.draw(NONCE_BYTES) }, content, author);
    const ends = context.hasOutbox === true && context.isDirect(mark) ? this.#signersOf(addressee) : [];
    // A sibling that has the question from its mailbox knows no better way.
    const leadsOn = (peer: PeerId): boolean => thread !== undefined || ends.length === 0 || !peers.isOwn(peer);
    const rung = this.#rungBy(mark, way, ends);
    const ways = this.#routes.poke(reply, this.#routes.peersOn(way).filter(leadsOn), item, rung);
    const others = ends.filter((end) => !ways.includes(end));
    const mailboxes = context.poke(others, wireOf('direct', reply.id), DIRECT_POKE, reply.bytes, keptUntil, { rung });
    // The friend's copy of a direct question is still to come, and brings a way.
    const hasWay = ways.length + mailboxes.length > 0 || (way.via === setup.our && !peers.isBlocked(way.by));
    const outcome = hasWay ? { state: 'waiting' as const } : { state: 'failed' as const, reason: 'no-route' };
    const letter = { ...content, item, conversation, isMine: true, via: setup.our, until, keptUntil };
    this.#routes.remember(reply, setup.our, { item, bytes: hasWay ? reply.bytes : undefined, isOpened: true });
    letters.set(reply.id, { ...letter, ...outcome, isShown: true, ways, mailboxes });
    if (context.isDiscreet && thread !== undefined) this.#awaitAnswer(reply.id, 0);
    return reply.id;
  }

  sweep(): void {
    const { silences, setup, nowMs } = this.#context;
    const caughtUpMs = setup.startMs + CATCH_UP_MS;
    for (const id of silences.due(nowMs))
      if (nowMs < caughtUpMs) silences.patch(id, { until: caughtUpMs });
      else this.#onSilence(id);
  }

  #awaitAnswer(id: string, sparesTaken: number): void {
    const { silences, nowMs } = this.#context;
    if (sparesTaken < MAX_SPARE_WAYS) silences.set(id, { sparesTaken, until: nowMs + SILENCE_MS });
  }

  /** Only an answer proves a way, since a receipt would show when the author is online. */
  #onSilence(id: string): void {
    const { silences, letters, routes, entries, peers } = this.#context;
    const sparesTaken = silences.get(id)?.sparesTaken ?? 0;
    const letter = letters.get(id);
    const reply = parseReply(routes.get(id)?.bytes);
    silences.delete(id);
    if (letter === undefined || letter.state === 'failed' || reply === undefined) return;
    const { item, conversation, sentAt, ways = [] } = letter;
    const { current, via, spares = [] } = entries.get(item) ?? {};
    const isAnswered = this.#lettersOf(conversation).some((other) => !other.isMine && other.sentAt > sentAt);
    if (isAnswered || current === undefined) return;
    const untried = [via, ...spares.map((spare) => spare.via)]
      .map((friend) => (friend === undefined ? [] : peers.devicesOf(friend).filter((one) => !peers.isBarred(one))))
      .find((devices) => devices.length > 0 && !devices.some((device) => ways.includes(device)));
    if (untried === undefined) return this.#awaitAnswer(id, sparesTaken);
    letters.patch(id, { ways: [...ways, ...this.#routes.poke(reply, untried, item)] });
    this.#awaitAnswer(id, sparesTaken + 1);
  }

  /** The way of a sibling's question may lead through this device, which has had its record first. */
  cameBack(reply: SealedReply, from: PeerId | undefined): void {
    const { letters, entries } = this.#context;
    const way = entries.has(reply.to) ? this.#routes.wayTo(reply.to) : undefined;
    if (way === undefined || letters.get(reply.id)?.ways !== undefined) return;
    const next = this.#routes.peersOn(way).filter((peer) => peer !== from);
    this.#routes.poke(reply, next, way.item);
    // It goes on only once, and its state stays the sibling's matter.
    letters.patch(reply.id, { ways: [] });
  }

  /** Sends the answers so far to a question through one more friend, who has brought a copy of it. */
  follow(question: string, { conversation, item }: LocalLetter, friend: PeerId): void {
    const { letters, routes, peers } = this.#context;
    for (const id of this.#byConversation.keysOf(conversation)) {
      const { ways, state } = letters.get(id) ?? {};
      const answer = parseReply(routes.get(id)?.bytes);
      if (answer?.to !== question || ways === undefined || state === 'failed') continue;
      letters.patch(id, { ways: [...ways, ...this.#routes.poke(answer, peers.devicesOf(friend), item)] });
    }
  }

  /**
   * Handles the end of a reply's poke to one peer. A refusal can follow an acknowledgement. Once all ways of one kind
   * have refused, the reply shows the reason, even while the other kind may still bring it.
   */
  acknowledged(id: string, kind: 'ways' | 'mailboxes', peer: PeerId, refused: string | undefined): void {
    const { letters } = this.#context;
    const isPassedOn = (reason: string): boolean =>
      kind === 'ways' && !GIVEN_UP.includes(reason) && this.#routes.refused(id, peer);
    const hasLeft = refused === undefined || isPassedOn(refused);
    const letter = letters.get(id);
    const before = letter?.[kind] ?? [];
    if (letter === undefined || !before.includes(peer) || (hasLeft && letter.state === 'left')) return;
    // The friend may be gone for good, so a direct reply goes on waiting for a mailbox.
    if (hasLeft && kind === 'ways' && (letter.mailboxes?.length ?? 0) > 0)
      return letters.patch(id, { isWithFriend: true });
    if (hasLeft) return this.#markLeft(id);
    this.#noteRefusal(
      id,
      letter,
      kind,
      before.filter((other) => other !== peer),
      refused,
    );
  }

  /** @param rest the ways of that kind which have not refused */
  #noteRefusal(
    id: string,
    letter: LocalLetter,
    kind: 'ways' | 'mailboxes',
    rest: readonly PeerId[],
    refused: string,
  ): void {
    const { letters } = this.#context;
    const { ways = [], mailboxes = [] }: LocalLetter = { ...letter, [kind]: rest };
    const state = ways.length + mailboxes.length === 0 ? 'failed' : letter.state;
    letters.patch(id, { ways, mailboxes, state, reason: rest.length === 0 ? refused : letter.reason });
    if (state === 'waiting' && mailboxes.length === 0 && letter.isWithFriend === true) this.#markLeft(id);
  }

  #markLeft(id: string): void {
    this.#context.letters.patch(id, { state: 'left', isWithFriend: undefined });
    this.#sync.share('letter', id);
    this.#sync.share('sealed', id);
  }

  /** A forwarder's page stays silent, and only a signature tells the recipient from one. */
  #rungBy(mark: Mark, { by }: Way, ends: readonly PeerId[]): readonly PeerId[] {
    const { setup, peers, isDiscreet } = this.#context;
    if (isDiscreet || setup.ruleOf(mark)?.notify !== true) return [];
    return by === undefined ? ends : [...ends, ...peers.devicesOf(by)];
  }

  /** The devices of the other end that have last signed a reply, or the item. A block of one stands for all. */
  #signersOf({ keys: { item, conversation }, thread }: Addressee): readonly PeerId[] {
    const { entries, peers } = this.#context;
    const theirs = this.#lettersOf(conversation).filter(({ isMine }) => !isMine);
    const ofReplies = theirs.sort((a, b) => b.sentAt - a.sentAt).flatMap(({ by }) => by ?? []);
    const ofItem = thread === undefined ? [] : (entries.get(item)?.signers ?? []).toReversed();
    const all = [...new Set([...ofReplies, ...ofItem])];
    return all.some((device) => peers.isBlocked(device)) ? [] : all.slice(0, MAX_MAILBOXES);
  }

  #lettersOf(conversation: string): readonly LocalLetter[] {
    return this.#byConversation.keysOf(conversation).flatMap((id) => this.#context.letters.get(id) ?? []);
  }

  /** An answer sorts after its question, whatever the two clocks say. */
  #nextTime(conversation: string): number {
    const nowMs = this.#context.coarseNowMs(this.#context.setup.ttlMs);
    const nextMs = this.#lettersOf(conversation).reduce((latest, { sentAt }) => Math.max(latest, sentAt + 1), nowMs);
    return Math.min(MAX_TIME, nextMs);
  }
}
