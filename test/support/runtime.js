/**
 * Jest's module loader, which keeps the modules of `src` and of packages from one test file to the next. To load and
 * warm them up again took each of 300 files a third of a second. Test files and what they import from `test` are new
 * each time. Module state that one file could leave to the next belongs in reset.ts.
 */
import { sep } from 'node:path';
import Runtime from 'jest-runtime';

const KEPT = [`${sep}src${sep}`, `${sep}node_modules${sep}`];
/** Has a state for each test file. */
const CIRCUS = `${sep}jest-circus${sep}`;

class KeepingRuntime extends Runtime {
  #isKept(key) {
    return KEPT.some((folder) => key.includes(this._config.rootDir + folder)) && !key.includes(CIRCUS);
  }

  teardown() {
    this.restoreAllMocks();
    const { esModuleRegistry, moduleRegistry, internalModuleRegistry } = this.registries;
    for (const modules of [esModuleRegistry, moduleRegistry, internalModuleRegistry])
      for (const key of modules.keys()) if (!this.#isKept(key)) modules.delete(key);
    this.testMainModule.reset();
    this.mockState.clear();
    this.jestGlobals.clearJestObjectCache();
    this.jestGlobals.cachedEnvGlobals = undefined;
    this.testState.state = 'loading';
  }
}

let shared;

export default function runtime(...args) {
  const { watch, watchAll } = args.at(-1);
  // Sources change meanwhile.
  if (watch || watchAll) return new Runtime(...args);
  return (shared ??= new KeepingRuntime(...args));
}
