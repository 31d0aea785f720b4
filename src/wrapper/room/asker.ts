/**
 * The requests of `app.ask`, from the call to the reply (docs/protocol/rooms.md#requests). Nothing is stored, and a
 * request is sent again only after a refusal that has kept it from the handler. So a handler runs at most once.
 */
import { leave, poke, watch, type Bowl, type Effect, type Sign } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import { isRumorId, type PeerId, type RumorId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { ASK_POKE, HOLD_PATH, ROOM_WIRE } from '../../marks/reserved-paths.ts';
import { encodeRumor, rumorId } from '../../marks/rumor-format.ts';
import type { Requests } from '../events/request-events.ts';
import { PrefixedNames } from '../saved/prefixed-names.ts';
import { ABSENT_MS } from './line-queue.ts';
import { itemsOf } from './member-record.ts';
import { ASK_TIMEOUT_MS, isAskRefusal, type Question } from './question.ts';
import type { Directory, RoomPort } from './room-port.ts';
import { GRACE_MS } from './roster.ts';

export const ASK_WIRES: PrefixedNames<RumorId> = new PrefixedNames(`${ROOM_WIRE}/ask/`, isRumorId);
/** The requests of one peer that a node runs at once. The asker keeps further ones back (our choice). */
export const MAX_RUNNING_PER_PEER = 16;
/** The requests of an app that await their replies (our choice). */
export const MAX_OPEN_REQUESTS = 10_000;
/** A link without a purpose closes after a second, so a slower request holds it with a watch. */
const HOLD_AFTER_MS = 500;
/** The pause after the refusal of a peer whose app may be starting (our choice). */
const RETRY_MS = 500;

interface Request {
  readonly id: RumorId;
  readonly question: Question;
  readonly rumor: Uint8Array;
  readonly timeoutMs: number;
  /** Until then it waits for a peer who is not here, as during a reload. */
  readonly patienceMs: number;
}

/** The requests that are with one device. */
interface Asked {
  readonly requests: Map<RumorId, Request>;
  holdMs: number;
  hold: 'none' | 'asked' | 'open';
}

export class Asker {
  readonly #requests: Requests;
  readonly #port: RoomPort;
  readonly #directory: Directory;
  /** The requests that have yet to leave, by the id that the app has named, in order. */
  readonly #waiting = new Map<PeerId, { readonly requests: Set<Request>; retryMs: number }>();
  readonly #asked = new Map<PeerId, Asked>();
  #open = 0;

  constructor(requests: Requests, port: RoomPort, directory: Directory) {
    this.#requests = requests;
    this.#port = port;
    this.#directory = directory;
  }

  /** @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`, `HEARSAY_OVERLOADED` */
  ask(question: Question, bowl: Bowl): readonly Effect[] {
    const { to, mark, data } = question;
    if (this.#open >= MAX_OPEN_REQUESTS) {
      const message = `${MAX_OPEN_REQUESTS} requests await their replies. Await some before you ask again.`;
      throw new HearsayError('HEARSAY_OVERLOADED', { field: mark, message });
    }
    const { bytes, payload } = encodeRumor(mark, this.#requests.encode(mark, data, bowl.limits.maxPayloadBytes));
    if (to === bowl.our || bowl.trust?.isBlocked(to) === true) return question.refuse('not-here') ?? [];
    const nowMs = this.#port.now();
    const times = { timeoutMs: nowMs + ASK_TIMEOUT_MS, patienceMs: Math.max(nowMs + GRACE_MS, ABSENT_MS) };
    this.#open += 1;
    this.#wait({ id: rumorId(bowl.agent, mark, payload), question, rumor: bytes, ...times }, 0);
    return this.#send(to, bowl);
  }

  /** The answer to the poke with a request. */
  acknowledged(id: RumorId, refused: string | undefined, bowl: Bowl): readonly Effect[] {
    const request = refused === undefined ? undefined : this.#asked.get(bowl.src)?.requests.get(id);
    if (request === undefined) return [];
    const nowMs = this.#port.now();
    // A missing app and a missing handler look alike. A subscriber is known to run the app.
    if (refused === 'forbidden' && !this.#port.run.core.subscribers.has(bowl.src) && nowMs < request.patienceMs) {
      this.#open += 1;
      this.#wait(request, nowMs + RETRY_MS);
    } else request.question.refuse(isAskRefusal(refused) ? refused : 'no-handler');
    return this.#end([request], bowl.src, bowl);
  }

  /** A reply counts only from the device that was asked. */
  replied(data: unknown, bowl: Bowl): readonly Effect[] {
    const [id, result] = itemsOf(data);
    const request = isRumorId(id) ? this.#asked.get(bowl.src)?.requests.get(id) : undefined;
    if (request === undefined) return [];
    const { question } = request;
    const found = isBytes(result) ? this.#requests.replies.decode(question.mark, result) : undefined;
    if (!this.#port.admits(bowl.src)) question.refuse('not-here');
    else if (found?.verdict === 'valid') question.resolve(found.data);
    else question.refuse(result === 'failed' || result === 'overloaded' ? result : 'bad-reply');
    return this.#end([request], bowl.src, bowl);
  }

  /** A second acceptance of the watch follows a new link. A reply may have been lost with the old one. */
  holdChanged(sign: Sign, bowl: Bowl): readonly Effect[] {
    const asked = this.#asked.get(bowl.src);
    if (asked === undefined || sign.type === 'fact') return [];
    if (sign.type === 'watch-ack' && sign.refused === undefined && asked.hold === 'asked') {
      asked.hold = 'open';
      return [];
    }
    const requests = [...asked.requests.values()];
    for (const { question } of requests) question.refuse('unreachable');
    return this.#end(requests, bowl.src, bowl);
  }

  review(bowl: Bowl): readonly Effect[] {
    const nowMs = this.#port.now();
    const effects: Effect[] = [];
    for (const [peer, asked] of [...this.#asked]) {
      const late = [...asked.requests.values()].filter(({ timeoutMs }) => nowMs >= timeoutMs);
      for (const { question } of late) question.timeOut();
      if (late.length > 0) effects.push(...this.#end(late, peer, bowl));
      if (this.#asked.get(peer) !== asked) continue;
      this.#directory.introduce(peer);
      for (const { timeoutMs } of asked.requests.values()) this.#port.reviewAt(timeoutMs);
      if (asked.hold !== 'none') continue;
      if (nowMs < asked.holdMs) this.#port.reviewAt(asked.holdMs);
      else {
        asked.hold = 'asked';
        effects.push(watch(HOLD_PATH, peer, bowl.agent, HOLD_PATH));
      }
    }
    return effects.concat([...this.#waiting.keys()].flatMap((to) => this.#send(to, bowl)));
  }

  stop(error: Error): void {
    const all = [...this.#waiting.values(), ...this.#asked.values()];
    for (const { requests } of all) for (const { question } of requests.values()) question.fail(error);
  }

  #wait(request: Request, retryMs: number): void {
    const { to } = request.question;
    const waiting = this.#waiting.get(to) ?? { requests: new Set(), retryMs };
    waiting.retryMs = Math.max(waiting.retryMs, retryMs);
    waiting.requests.add(request);
    this.#waiting.set(to, waiting);
  }

  /** Sends the waiting requests that may leave, and refuses those that have waited for too long. */
  #send(to: PeerId, bowl: Bowl): readonly Effect[] {
    const waiting = this.#waiting.get(to);
    if (waiting === undefined) return [];
    const nowMs = this.#port.now();
    const peer = this.#deviceOf(to, bowl);
    const effects: Effect[] = [];
    for (const request of waiting.requests) {
      const { question, timeoutMs, patienceMs } = request;
      if (nowMs >= timeoutMs) question.timeOut();
      else if (peer === undefined && nowMs >= patienceMs) question.refuse('not-here');
      if (question.isSettled) this.#open -= 1;
      else if (peer !== undefined && nowMs >= waiting.retryMs && this.#hasRoom(peer))
        effects.push(this.#poke(request, peer, bowl));
      else {
        this.#port.reviewAt(peer === undefined ? patienceMs : nowMs < waiting.retryMs ? waiting.retryMs : timeoutMs);
        break;
      }
      waiting.requests.delete(request);
    }
    if (waiting.requests.size === 0) this.#waiting.delete(to);
    return effects;
  }

  /** A device of the friend that runs the app, or else the member. */
  #deviceOf(id: PeerId, bowl: Bowl): PeerId | undefined {
    const port = this.#port;
    if (port.run.core.config.hops === 0) return undefined;
    if (port.run.core.subscribers.has(id) || this.#directory.isHere(id)) return port.admits(id) ? id : undefined;
    const devices = [...hostOf(bowl).addressBook.devicesNamedBy(id)];
    return devices.find((device) => port.run.core.subscribers.has(device) && port.admits(device));
  }

  #hasRoom(peer: PeerId): boolean {
    return (this.#asked.get(peer)?.requests.size ?? 0) < MAX_RUNNING_PER_PEER;
  }

  #poke(request: Request, peer: PeerId, { agent }: Bowl): Effect {
    const holdMs = this.#port.now() + HOLD_AFTER_MS;
    const asked = this.#asked.get(peer) ?? { requests: new Map(), holdMs, hold: 'none' };
    this.#asked.set(peer, asked);
    asked.requests.set(request.id, request);
    this.#port.reviewAt(asked.hold === 'none' ? Math.min(asked.holdMs, request.timeoutMs) : request.timeoutMs);
    this.#directory.introduce(peer);
    return poke(ASK_WIRES.of(request.id), peer, agent, ASK_POKE, request.rumor);
  }

  /** Takes requests from a device, which makes room for the waiting ones. */
  #end(requests: readonly Request[], peer: PeerId, bowl: Bowl): readonly Effect[] {
    const asked = this.#asked.get(peer);
    for (const { id } of requests) asked?.requests.delete(id);
    this.#open -= requests.length;
    const isOver = asked?.requests.size === 0 && this.#asked.delete(peer);
    const ending = isOver && asked.hold !== 'none' ? [leave(HOLD_PATH, peer, bowl.agent)] : [];
    return [...ending, ...[...this.#waiting.keys()].flatMap((to) => this.#send(to, bowl))];
  }
}
