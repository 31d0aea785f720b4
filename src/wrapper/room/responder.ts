/** Answers the requests of peers with the results of the app's handlers. A pending handler holds up no other event. */
import { poke, refuse, type Bowl, type Effect, type Effects } from '../../base/agent.ts';
import { isPromise } from '../../base/effect-guards.ts';
import { threw } from '../../base/errors.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { ANSWER_POKE, ROOM_WIRE } from '../../marks/reserved-paths.ts';
import { parseRumor } from '../../marks/rumor-format.ts';
import { FORBIDDEN } from '../core/hear-tell-enforcement.ts';
import { failure } from '../effects/event-effects.ts';
import type { Requests } from '../events/request-events.ts';
import { MAX_RUNNING_PER_PEER } from './asker.ts';
import { notAccepted, readDirect } from './line-receiver.ts';
import { ASK_TIMEOUT_MS, type AskRefusal } from './question.ts';
import type { Directory, RoomPort } from './room-port.ts';

/** The requests of all peers that run at once (our choice). */
export const MAX_RUNNING = 1_024;
const ANSWER_WIRE = `${ROOM_WIRE}/answer`;

type Outcome = { readonly value: unknown } | { readonly error: unknown };

interface Running {
  readonly id: RumorId;
  readonly mark: string;
  readonly peer: PeerId;
  /** The asker has given up by then, so a handler that never settles frees its place. */
  readonly timeoutMs: number;
}

export class Responder {
  readonly #requests: Requests;
  readonly #port: RoomPort;
  readonly #directory: Directory;
  /** Oldest first. */
  readonly #running = new Set<Running>();
  readonly #settled = new Map<Running, Outcome>();

  constructor(requests: Requests, port: RoomPort, directory: Directory) {
    this.#requests = requests;
    this.#port = port;
    this.#directory = directory;
  }

  /** Whether the peer may ask, and hold its link for the reply. */
  serves(peer: PeerId): boolean {
    return this.#port.admits(peer) && this.#port.run.core.config.hops > 0;
  }

  poked(data: unknown, bowl: Bowl): Effects {
    const peer = bowl.src;
    if (!this.serves(peer) || hostOf(bowl).isSuspended()) return refuse(FORBIDDEN);
    const rumor = isBytes(data) ? parseRumor(data, Infinity) : undefined;
    if (typeof rumor === 'object' && !this.#requests.hasHandler(rumor.mark)) return refuse('no-handler');
    const read = readDirect(data, this.#requests.questions, bowl);
    if ('type' in read) return read;
    const { id, shown } = read;
    if (!this.#port.run.accepts(id, { ...shown, by: peer }, bowl)) return notAccepted(peer);
    // The host would mask `overloaded` for a stranger, who would then ask again.
    if (this.#isFull(peer)) return poke(ANSWER_WIRE, peer, bowl.agent, ANSWER_POKE, [id, 'overloaded']);
    const request = { id, mark: shown.mark, peer, timeoutMs: this.#port.now() + ASK_TIMEOUT_MS };
    const person = this.#port.run.personOf(peer, bowl.trust);
    let result: unknown;
    try {
      result = this.#requests.answer({ id, ...shown, src: peer, by: peer, ...(person && { person }) }, bowl.now);
    } catch (error) {
      return this.#reply(request, { error }, bowl);
    }
    if (!isPromise(result as Effects)) return this.#reply(request, { value: result }, bowl);
    this.#running.add(request);
    const settle = (outcome: Outcome): void => {
      this.#running.delete(request);
      this.#settled.set(request, outcome);
      this.#port.reviewAt(0);
    };
    Promise.resolve(result).then(
      (value) => settle({ value }),
      (error: unknown) => settle({ error }),
    );
    return undefined;
  }

  review(bowl: Bowl): readonly Effect[] {
    const settled = [...this.#settled];
    this.#settled.clear();
    return settled.flatMap(([request, outcome]) => this.#reply(request, outcome, bowl));
  }

  #isFull(peer: PeerId): boolean {
    const nowMs = this.#port.now();
    let count = 0;
    for (const request of this.#running)
      if (nowMs >= request.timeoutMs) this.#running.delete(request);
      else if (request.peer === peer) count += 1;
    return count >= MAX_RUNNING_PER_PEER || this.#running.size >= MAX_RUNNING;
  }

  /** An error stays at this node. A peer that was excluded meanwhile gets nothing. */
  #reply({ id, mark, peer }: Running, outcome: Outcome, bowl: Bowl): readonly Effect[] {
    const send = (result: Uint8Array | AskRefusal): readonly Effect[] => {
      if (!this.serves(peer)) return [];
      this.#directory.introduce(peer);
      return [poke(ANSWER_WIRE, peer, bowl.agent, ANSWER_POKE, [id, result])];
    };
    if ('error' in outcome)
      return [failure('failed', threw(`${bowl.agent}.${mark}`, outcome.error), { peer }), ...send('failed')];
    try {
      return send(this.#requests.encodeReply(mark, outcome.value, bowl.limits.maxPayloadBytes));
    } catch (error) {
      return [failure('failed', error, { peer, method: mark }), ...send('bad-reply')];
    }
  }
}
