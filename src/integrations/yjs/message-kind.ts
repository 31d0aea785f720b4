import { shortHash } from '../../groups/keys/group-crypto.ts';

/** Members neither read nor pass on a message with a longer kind. */
export const MAX_KIND_CHARACTERS = 80;
const encoder = new TextEncoder();

/** The kind of passing messages about something with this name: the name itself, or its hash if it is too long. */
export function kindOf(name: string): string {
  return name.length <= MAX_KIND_CHARACTERS ? name : `~${shortHash(encoder.encode(name))}`;
}
