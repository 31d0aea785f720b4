/**
 * The agent `direct`, the signalling channel for hole punching: pals exchange WebRTC offers and answers as pokes. Every
 * node runs it, and other nodes can only poke it.
 */
import * as z from 'zod/mini';
import { poke, refuse, type Agent } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { parseIp } from '../../transport/address/ip.ts';
import { isMdnsName, MAX_CANDIDATES, type EndpointDescription } from '../../transport/rtc/ice-dtls-parameters.ts';

/** The name of the agent that exchanges hole-punching offers and answers. It is the same on every node. */
export const SIGNALLING_AGENT = 'direct';
/** The wire on which the node hands the agent each outgoing {@link SignallingMessage}. */
export const SIGNAL_WIRE = '/word';

const MARKS = { offer: 'direct-offer', answer: 'direct-answer' } as const;

const iceText = (min: number): z.ZodMiniString => z.string().check(z.regex(new RegExp(`^[A-Za-z0-9+/]{${min},256}$`)));
const candidate = z.object({
  host: z.string().check(
    z.maxLength(45),
    z.refine((host) => parseIp(host) !== undefined || isMdnsName(host)),
  ),
  port: z.int().check(z.minimum(1), z.maximum(65_535)),
});
const signalSchema = z.object({
  number: z.int().check(z.minimum(0)),
  name: iceText(4),
  password: iceText(22),
  fingerprint: z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  candidates: z.array(candidate).check(z.maxLength(MAX_CANDIDATES)),
});

/** An offer or an answer, to or from `peer`. An answer has the `number` of its offer. */
export interface SignallingMessage {
  readonly peer: PeerId;
  readonly number: number;
  readonly end: EndpointDescription;
}

export interface SignallingPort {
  /** A peer sent an offer or an answer. @returns the reason, if this node refuses it */
  received(message: SignallingMessage): string | undefined;
  /** Called when the peer has refused a WebRTC offer or answer that this node sent it for hole punching. */
  refused(peer: PeerId): void;
}

export function signallingAgent(port: SignallingPort): Agent {
  return {
    open: { pokes: Object.values(MARKS) },
    onPoke: ({ mark, data }, { src }) => {
      const parsed = signalSchema.safeParse(data);
      if (!parsed.success) return refuse('bad-form');
      const { number, ...end } = parsed.data;
      const refused = port.received({
        peer: src,
        number,
        end: { ...end, part: mark === MARKS.offer ? 'offer' : 'answer' },
      });
      return refused === undefined ? undefined : refuse(refused);
    },
    onAgent: (wire, sign, { src }) => {
      if (sign.type === 'poke-ack' && sign.refused !== undefined) port.refused(src);
      if (sign.type !== 'fact' || wire !== SIGNAL_WIRE) return undefined;
      const {
        peer,
        number,
        end: { part, ...end },
      } = sign.data as SignallingMessage;
      return poke('/tell', peer, SIGNALLING_AGENT, MARKS[part], { number, ...end });
    },
  };
}
