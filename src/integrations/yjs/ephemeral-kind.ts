/**
 * Derives, from a Yjs document's name, the type label (`kind`) that marks a group's ephemeral messages as belonging to
 * that document.
 */
import { shortHash } from '../../extensions/groups/keys/keyring.ts';

/** The longest `kind` (type label) of an ephemeral message. Members neither accept nor forward a longer one. */
export const MAX_KIND_CHARACTERS = 80;
const encoder = new TextEncoder();

/** The `kind` (type label) of a document's ephemeral messages: the name itself, or its hash if the name is too long. */
export function kindOf(name: string): string {
  return name.length <= MAX_KIND_CHARACTERS ? name : `~${shortHash(encoder.encode(name))}`;
}
