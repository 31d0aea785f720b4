/**
 * Verifies the Ed25519 signatures that agents make with `bowl.sign`. The signing code is in
 * `agent-ed25519-signatures.ts`.
 */
import { signedBytes } from './agent-ed25519-signatures.ts';
import { primitives } from './crypto/index.ts';
import { ID_BYTES, isPeerId, writeHex, type PeerId } from './ids.ts';
import { isBytes } from './util/is-bytes.ts';

/**
 * Whether `agent` on the node `peer` signed the message with `bowl.sign(message)`. Never throws, even for malformed
 * arguments.
 * @category Advanced
 * @example verifyAgent(author, 'notes', bytes, signature)
 */
export function verifyAgent(peer: PeerId, agent: string, message: Uint8Array, signature: Uint8Array): boolean {
  if (!isPeerId(peer) || typeof agent !== 'string' || !isBytes(message) || !isBytes(signature)) return false;
  const key = new Uint8Array(ID_BYTES);
  writeHex(peer, key, 0);
  return primitives().ed25519Verify(key, signedBytes(agent, message), signature);
}
