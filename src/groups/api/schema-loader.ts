/** Loads the code that applies an app's schema to what it sends in a group. A page waits for it only if it has one. */
import { lazily } from '../../base/util/lazy-import.ts';
import type * as code from './schema-chunk.ts';

/** Set before any group gets a schema. */
export let schemaCode: typeof code | undefined;

export const loadSchemaCode: () => Promise<void> = /* @__PURE__ */ lazily(async () => {
  schemaCode = await import('./schema-chunk.ts');
});
