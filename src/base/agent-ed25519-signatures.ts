/**
 * Ed25519 signatures by agents, with domain separation: the signed bytes include the agent's name, so no agent can sign
 * for another agent or for the node itself.
 */
import { concat } from './util/concat.ts';

const encoder = new TextEncoder();
const DOMAIN = encoder.encode('hearsay/1 agent');

export function signAs(
  identity: { sign(message: Uint8Array): Uint8Array },
  agent: string,
  message: Uint8Array,
): Uint8Array {
  return identity.sign(signedBytes(agent, message));
}

/** The domain-separation prefix of every message that `agent` signs. */
export function signaturePrefix(agent: string): Uint8Array {
  const name = encoder.encode(agent);
  return concat([DOMAIN, Uint8Array.of(name.length), name]);
}

export function signedBytes(agent: string, message: Uint8Array): Uint8Array {
  return concat([signaturePrefix(agent), message]);
}
