/** Derives the `kind` of a document's ephemeral messages from its name. */
import { shortHash } from '../../groups/keys/group-crypto.ts';

/** Members neither accept nor forward an ephemeral message with a longer kind. */
export const MAX_KIND_CHARACTERS = 80;
const encoder = new TextEncoder();

/** @returns the name itself, or its hash if the name is too long for a kind */
export function kindOf(name: string): string {
  return name.length <= MAX_KIND_CHARACTERS ? name : `~${shortHash(encoder.encode(name))}`;
}
