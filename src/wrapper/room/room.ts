/**
 * What one run of an app does beside gossip: presence, private lines and requests. It routes the agent's events to
 * those parts, and owns their one timer. A hidden page's timers are late, so no part relies on a punctual one.
 * I/O adapter.
 */
import { refuse, type Bowl, type Effect, type Effects, type MarkedData, type Sign } from '../../base/agent.ts';
import { monotonicClock, systemClock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { Alarm } from '../../base/util/alarm.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import type { MarkCodec } from '../../marks/define-marks.ts';
import {
  ANSWER_POKE,
  ASK_POKE,
  HOLD_PATH,
  LINE_POKE,
  MEMBERS_PATH,
  PRESENT_MARK,
  QUESTION_MARK,
  ROOM_WIRE,
} from '../../marks/reserved-paths.ts';
import { FORBIDDEN } from '../core/hear-tell-enforcement.ts';
import type { GossipEffect, Input } from '../core/inputs-and-effects.ts';
import type { RoomReaders } from '../effects/addressing.ts';
import type { Requests } from '../events/request-events.ts';
import type { Publication } from '../input-kinds.ts';
import { bytesOf, type Body } from '../rumor/decode-body.ts';
import { ASK_WIRES, Asker } from './asker.ts';
import { ABSENT_MS } from './line-queue.ts';
import { LineReceiver } from './line-receiver.ts';
import { LINE_NAMES, LineSender } from './line-sender.ts';
import type { Member, Presented } from './member-types.ts';
import { Presence } from './presence.ts';
import { Question } from './question.ts';
import { Responder } from './responder.ts';
import type { RoomOwner, RoomPort } from './room-port.ts';
import { GRACE_MS } from './roster.ts';

/** At least one of `presence` and `requests` is set. */
export interface RoomOptions {
  readonly marks: MarkCodec;
  readonly durable: boolean;
  readonly presence: MarkCodec | undefined;
  readonly requests: Requests | undefined;
}

const POKES = [PRESENT_MARK, QUESTION_MARK, LINE_POKE, ASK_POKE, ANSWER_POKE];
const NONE: readonly Effect[] = [];
const NOBODY = { isHere: () => false, introduce: () => undefined };

export class Room implements RoomReaders {
  readonly #port: RoomPort;
  readonly #alarm: Alarm;
  readonly #presence: Presence | undefined;
  /** It also runs without `presence`, to report what an earlier version of the app has saved. */
  readonly #lines: LineSender;
  readonly #receiver: LineReceiver | undefined;
  readonly #asker: Asker | undefined;
  readonly #responder: Responder | undefined;
  readonly #unfollow: (() => void) | undefined;
  #isReviewQueued = false;
  /** Until then, the list may lack somebody whom the app names: it has just started, or a message has outrun it. */
  #unsureUntilMs = ABSENT_MS;

  constructor({ marks, durable, presence, requests }: RoomOptions, run: RoomOwner, bowl: Bowl) {
    const host = hostOf(bowl);
    const clock = host.clock ?? systemClock;
    const now = monotonicClock(clock);
    const queueReview = (): void => {
      if (!this.#isReviewQueued) host.nudge(ROOM_WIRE);
      this.#isReviewQueued = true;
    };
    this.#alarm = new Alarm({ now, after: (delayMs, ring) => clock.after(delayMs, ring) }, queueReview);
    const reviewAt = (dueMs: number): void => (dueMs <= now() ? queueReview() : this.#alarm.set(dueMs));
    const { core } = run;
    // Under `anybody`, the core hears only those whom it knows.
    const admits = (peer: PeerId): boolean =>
      core.mayTell(peer) && (core.config.hear === 'anybody' || core.mayHear(peer));
    const isOffline = (): boolean => core.subscribers.size === 0 && host.contacts.isCutOff();
    const port = { run, admits, isOffline, now, reviewAt };
    this.#port = port;
    this.#presence = presence && new Presence(presence, port, bowl);
    this.#lines = new LineSender(port, this.#presence ?? NOBODY, durable, bowl);
    this.#receiver = presence && new LineReceiver(marks, port);
    this.#asker = requests && new Asker(requests, port, this.#presence ?? NOBODY);
    this.#responder = requests && new Responder(requests, port, this.#presence ?? NOBODY);
    this.#unfollow = presence && host.contacts.follow(queueReview);
  }

  get members(): readonly Member[] {
    return this.#presence?.members ?? [];
  }

  get unconfirmed(): number {
    return this.#lines.count;
  }

  start(bowl: Bowl): readonly Effect[] {
    return [...this.#lines.restore(bowl), ...this.review(bowl)];
  }

  takes(mark: string): boolean {
    return POKES.includes(mark);
  }

  poke({ mark, data }: MarkedData, bowl: Bowl): Effects {
    if (mark === LINE_POKE || mark === ASK_POKE) this.noteMessage();
    if (mark === LINE_POKE && this.#presence?.isRoom === true) return this.#receiver?.poked(data, bowl);
    if (mark === ASK_POKE) return this.#responder?.poked(data, bowl);
    if (mark === ANSWER_POKE) return this.#asker?.replied(data, bowl);
    if (mark === QUESTION_MARK && data instanceof Question) return this.#asker?.ask(data, bowl);
    if (mark !== PRESENT_MARK || this.#presence === undefined) return refuse(FORBIDDEN);
    this.#presence.present(data as Presented, bowl);
    return this.review(bowl);
  }

  watch(path: string, bowl: Bowl): Effects {
    if (path === HOLD_PATH) return this.#responder?.serves(bowl.src) === true ? undefined : refuse(FORBIDDEN);
    return this.#presence === undefined ? refuse(FORBIDDEN) : this.#presence.watched(path, bowl);
  }

  leave(path: string, { src }: Bowl): undefined {
    if (path !== HOLD_PATH) this.#presence?.left(src);
  }

  agent(wire: string, sign: Sign, bowl: Bowl): Effects {
    if (wire === MEMBERS_PATH) return this.#presence?.heard(sign, bowl);
    if (wire === HOLD_PATH) return this.#asker?.holdChanged(sign, bowl);
    if (wire === ROOM_WIRE) {
      this.#isReviewQueued = false;
      return this.review(bowl);
    }
    if (sign.type !== 'poke-ack') return undefined;
    const [line, request] = [LINE_NAMES.subjectOf(wire), ASK_WIRES.subjectOf(wire)];
    if (line !== undefined) return this.#lines.answered(Number(line), sign.refused, bowl);
    return request && this.#asker?.acknowledged(request, sign.refused, bowl);
  }

  /** Follows a step of the gossip core. */
  follow(input: Input<Body>, decisions: readonly GossipEffect<Body>[], bowl: Bowl): readonly Effect[] {
    if (input.type === 'Published' || input.type === 'RumorHeard') return NONE;
    this.#port.reviewAt(0);
    const presence = this.#presence;
    if (presence === undefined) return [];
    const effects = decisions.flatMap((decision) => presence.follow(decision, bowl));
    const isAdmitted = input.type === 'WatchAsked' && this.#port.run.core.mayTell(input.peer);
    return isAdmitted ? [...effects, presence.admitted(input.peer)] : effects;
  }

  mayAddress(id: PeerId, bowl: Bowl): boolean | undefined {
    if (this.#presence?.isRoom !== true) return undefined;
    this.#lines.expectRoom(bowl);
    return this.#presence.isHere(id) || this.#port.now() < this.#unsureUntilMs || this.#port.isOffline();
  }

  /** Sends an own message that has members among its readers. Its friends get it by the log. */
  send(publication: Publication, bowl: Bowl): readonly Effect[] {
    const { id, body, hops } = publication;
    const { members = [] } = body;
    if (hops === 0 || this.#port.run.core.config.hops === 0) return [];
    const effects = members.flatMap((to) => this.#lines.send(to, bytesOf(body), bowl));
    if (body.readers?.length !== 0) return [...effects, ...this.#port.run.step(publication, bowl)];
    const rumor = {
      id,
      ...body.shown,
      hops: 0,
      src: bowl.our,
      sent: members,
      refused: [],
      passed: false,
      known: false,
    };
    return [...effects, { type: 'report', report: { type: 'published', rumor, isComplete: true } }];
  }

  review(bowl: Bowl): readonly Effect[] {
    return [this.#presence, this.#lines, this.#asker, this.#responder].flatMap((part) => part?.review(bowl) ?? []);
  }

  giveUp(): readonly Effect[] {
    return this.#lines.giveUp();
  }

  stop(): void {
    this.#alarm.stop();
    this.#unfollow?.();
    const message = 'The app has closed or restarted before the reply came. The handler may have run.';
    this.#asker?.stop(new HearsayError('HEARSAY_CLOSED', { field: 'ask', message }));
  }

  /** Call it before a handler gets a message. */
  noteMessage(): void {
    this.#unsureUntilMs = Math.max(this.#unsureUntilMs, this.#port.now() + GRACE_MS);
  }
}
