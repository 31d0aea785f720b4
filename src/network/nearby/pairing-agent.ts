/**
 * The agent named `nearby`, which exchanges the messages of the pairing protocol with a peer, as pokes. In pairing, two
 * people authenticate each other by checking that their screens show the same six-digit code (see
 * pairing.ts). The agent runs only while the user is searching the local network for new people.
 */
import * as z from 'zod/mini';
import { poke, refuse, type Agent, type Effect } from '../../base/agent.ts';
import { assertNever } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { PairingEffect, PairingInput, Pairing } from './pairing.ts';

export const NEARBY = 'nearby';
/** The mark of local pokes, whose data is a {@link PairingInput}. */
export const COMMAND = 'nearby-command';
const COMMITMENT = 'nearby-commitment';
const NONCE = 'nearby-nonce';

const commitment = z.object({ commitment: z.string().check(z.regex(/^[0-9a-f]{64}$/)) });
const nonce = z.object({ nonce: z.string().check(z.regex(/^[0-9a-f]{32}$/)) });

export interface PairingPort {
  /** Shows the pairing code. Both sides get the same code unless there is a man in the middle. */
  compare(peer: PeerId, code: string): void;
  failed(peer: PeerId, reason: string): void;
}

export function pairingAgent(pairing: Pairing, port: PairingPort): Agent {
  const perform = (effect: PairingEffect): readonly Effect[] => {
    switch (effect.type) {
      case 'SendCommitment':
        return [poke('/greet', effect.to, NEARBY, COMMITMENT, { commitment: effect.commitment })];
      case 'SendNonce':
        return [poke('/greet', effect.to, NEARBY, NONCE, { nonce: effect.nonce })];
      case 'Compare':
        port.compare(effect.peer, effect.code);
        return [];
      case 'Fail':
        port.failed(effect.peer, 'unexpected');
        return [];
      case 'Refuse':
        return [refuse(effect.reason)];
      default:
        return assertNever(effect);
    }
  };
  return {
    open: { pokes: [COMMITMENT, NONCE] },
    onPoke: ({ mark, data }, { src, our }) => {
      const input = src === our ? (data as PairingInput) : readInput(src, mark, data);
      return input === undefined ? refuse('bad-form') : pairing.step(input).flatMap(perform);
    },
    onAgent: (_wire, sign, { src }) => {
      if (sign.type === 'poke-ack' && sign.refused !== undefined) port.failed(src, sign.refused);
      return undefined;
    },
  };
}

function readInput(from: PeerId, mark: string, data: unknown): PairingInput | undefined {
  if (mark === NONCE) {
    const read = nonce.safeParse(data).data;
    return read && { type: 'NonceReceived', from, ...read };
  }
  const read = commitment.safeParse(data).data;
  return read && { type: 'CommitmentReceived', from, ...read };
}
