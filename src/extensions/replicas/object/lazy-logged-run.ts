/** Loads the catch-up among friends on demand, so that a page without a store or a class does not download it. */
import { assert } from '../../../base/errors.ts';
import { lazily } from '../../../base/util/lazy-import.ts';
import type { LoggedObjectRun } from './logged-object-run.ts';

let Run: typeof LoggedObjectRun | undefined;

export const loadLoggedRun: () => Promise<void> = /* @__PURE__ */ lazily(async () => {
  Run = (await import('./logged-object-run.ts')).LoggedObjectRun;
});

export function beginLoggedRun(...given: ConstructorParameters<typeof LoggedObjectRun>): LoggedObjectRun {
  assert(Run !== undefined, "a host that offers an exchange has loaded the object's code");
  return new Run(...given);
}
