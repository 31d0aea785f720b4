/** Takes the private lines of a room's members: each once, and in its sender's order. The link proves that sender. */
import { refuse, type AgentEvent, type Bowl, type Effect, type Effects } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { ruleOf, type MarkCodec } from '../../marks/define-marks.ts';
import { NOT_ACCEPTED } from '../../marks/reserved-paths.ts';
import { parseRumor, rumorId } from '../../marks/rumor-format.ts';
import { FORBIDDEN } from '../core/hear-tell-enforcement.ts';
import { readBody, type ShownData } from '../rumor/decode-body.ts';
import { itemsOf } from './member-record.ts';
import type { RoomPort } from './room-port.ts';
import { MAX_MEMBERS } from './roster.ts';

/** The lines whose repeats an app without a seen-set knows (our choice: the windows of 64 senders). */
const MAX_RECENT = 4_096;

export interface DirectMessage {
  readonly id: RumorId;
  readonly shown: ShownData;
}

export class LineReceiver {
  readonly #marks: MarkCodec;
  readonly #port: RoomPort;
  /** The number of each sender's last line. A forgotten sender is refused once, and then starts over. */
  readonly #lastNumbers = new Map<PeerId, unknown>();
  readonly #recent = new Set<RumorId>();

  constructor(marks: MarkCodec, port: RoomPort) {
    this.#marks = marks;
    this.#port = port;
  }

  poked(data: unknown, bowl: Bowl): Effects {
    const { src } = bowl;
    if (!this.#port.admits(src) || hostOf(bowl).isSuspended()) return refuse(FORBIDDEN);
    const [number, previous, rumor] = itemsOf(data);
    if (previous !== null && previous !== this.#lastNumbers.get(src)) return refuse('out-of-order');
    this.#lastNumbers.delete(src);
    keepNewest(this.#lastNumbers.set(src, Number(number)), MAX_MEMBERS);
    const read = readDirect(rumor, this.#marks, bowl);
    if ('type' in read) return read;
    const { id, shown } = read;
    if (this.#recent.has(id) || bowl.seen(id)?.delivered === true) return undefined;
    // `audience` may read state that only the sender has, so its result is not checked.
    const rule = ruleOf(this.#marks, shown.mark);
    const isPrivate = rule?.audience !== undefined && rule.key === undefined && (shown.by ?? src) === src;
    if (!isPrivate || !this.#port.run.accepts(id, shown, bowl)) return notAccepted(src);
    keepNewest(this.#recent.add(id), MAX_RECENT);
    return this.#port.run.deliver(id, shown, 0, bowl, () => [
      { type: 'remember', id, hops: 0, delivered: true, relayed: false },
    ]);
  }
}

/** Validates a rumor that has come in a poke. @returns the refusal, with its report, unless it is valid */
export function readDirect(data: unknown, marks: MarkCodec, { src, agent, limits }: Bowl): DirectMessage | Effect {
  const rumor = isBytes(data) ? parseRumor(data, limits.maxPayloadBytes) : 'not-bytes';
  if (typeof rumor === 'string') return notAccepted(src, { name: 'bad-rumor', reason: rumor });
  const { verdict, shown } = readBody({ marks }, rumor, agent, src);
  if (verdict.type === 'valid') return { id: rumorId(agent, rumor.mark, rumor.payload), shown };
  const reason = verdict.type === 'invalid' ? verdict.reason : `unknown-${verdict.what}`;
  return notAccepted(src, { name: 'invalid-data', method: rumor.mark, reason });
}

export function notAccepted(peer: PeerId, event: AgentEvent = { name: NOT_ACCEPTED }): Effect {
  return { type: 'refuse', reason: NOT_ACCEPTED, event: { ...event, peer } };
}
