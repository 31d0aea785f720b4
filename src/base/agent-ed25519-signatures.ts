/**
 * Ed25519 signatures by agents, with domain separation: the signed bytes include the agent's name, so no agent can sign
 * for another agent or for the node itself.
 */
import { concat } from './util/concat.ts';
import { primitives } from './crypto/index.ts';
import { ID_BYTES, isPeerId, writeHex } from './ids.ts';
import type { PeerId } from './ids.ts';
import { isBytes } from './util/is-bytes.ts';

const encoder = new TextEncoder();
const DOMAIN = encoder.encode('hearsay/1 agent');

export function signAs(
  identity: { sign(message: Uint8Array): Uint8Array },
  agent: string,
  message: Uint8Array,
): Uint8Array {
  return identity.sign(signedBytes(agent, message));
}

/**
 * Whether `agent` on the node `peer` signed the message with `bowl.sign(message)`. Never throws, even for malformed
 * arguments.
 * @example verifyAgent(author, 'notes', bytes, signature)
 */
export function verifyAgent(peer: PeerId, agent: string, message: Uint8Array, signature: Uint8Array): boolean {
  if (!isPeerId(peer) || typeof agent !== 'string' || !isBytes(message) || !isBytes(signature)) return false;
  const key = new Uint8Array(ID_BYTES);
  writeHex(peer, key, 0);
  return primitives().ed25519Verify(key, signedBytes(agent, message), signature);
}

/** The domain-separation prefix of every message that `agent` signs. */
export function signaturePrefix(agent: string): Uint8Array {
  const name = encoder.encode(agent);
  return concat([DOMAIN, Uint8Array.of(name.length), name]);
}

function signedBytes(agent: string, message: Uint8Array): Uint8Array {
  return concat([signaturePrefix(agent), message]);
}
