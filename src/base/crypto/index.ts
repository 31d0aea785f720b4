/**
 * Access to the platform's cryptographic primitives. `#primitives` in package.json picks node.ts on Node and noble.ts
 * elsewhere, so only one implementation is loaded.
 */
import { makePrimitives } from '#primitives';
import type { Primitives } from './primitives.ts';

let made: Primitives | undefined;

/** Makes the primitives at the first call, and returns the same object afterwards. */
export function primitives(): Primitives {
  made ??= makePrimitives();
  return made;
}
