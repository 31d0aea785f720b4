/**
 * The agent `carrier`, by which nodes ask each other for a door. Every node runs it, and other nodes can only poke it.
 */
import * as z from 'zod/mini';
import { poke, refuse } from '../../base/agent.ts';
import type { Agent } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';

/** The name under which every node runs it. */
export const RESERVATION_AGENT = 'carrier';
/** The node hands it each {@link ReservationRequest} on this wire. */
export const RESERVE_WIRE = '/wish';

const ASK = 'carry-ask';
const ask = z.object({ call: z.string().check(z.regex(/^[0-9a-f]{32}$/)) });

/** We want that peer to let others dial us there, by this call. */
export interface ReservationRequest {
  readonly peer: PeerId;
  readonly call: string;
}

export interface ReservationPort {
  /** A peer asks to be dialled here by this call. @returns why not, if it is refused */
  reserve(peer: PeerId, call: string): string | undefined;
  /** The answer to one of our wishes. `refused`: why not, if it is refused. */
  answered(peer: PeerId, refused: string | undefined): void;
}

export function reservationAgent(port: ReservationPort): Agent {
  return {
    open: { pokes: [ASK] },
    onPoke: ({ data }, { src }) => {
      const asked = ask.safeParse(data);
      const refused = asked.success ? port.reserve(src, asked.data.call) : 'bad-form';
      return refused === undefined ? undefined : refuse(refused);
    },
    onAgent: (wire, sign, { src }) => {
      if (sign.type === 'poke-ack') port.answered(src, sign.refused);
      if (sign.type !== 'fact' || wire !== RESERVE_WIRE) return undefined;
      const { peer, call } = sign.data as ReservationRequest;
      return poke('/ask', peer, RESERVATION_AGENT, ASK, { call });
    },
  };
}
