/**
 * Loads the code that validates outgoing data against an app's schema. A page waits for it only if it uses a schema.
 */
import { lazily } from '../../base/util/lazy-import.ts';
import type * as code from './schema-chunk.ts';

/**
 * The lazily imported module that validates a group's messages against the app's schema. It is `undefined` until
 * loaded, and is always loaded before a group is given a schema.
 */
export let schemaCode: typeof code | undefined;

export const loadSchemaCode: () => Promise<void> = /* @__PURE__ */ lazily(async () => {
  schemaCode = await import('./schema-chunk.ts');
});
