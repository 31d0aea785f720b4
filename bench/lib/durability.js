/** Carries `--durability` to the measured processes. Pages import it too, and keep their default. */
export const DURABILITY_VARIABLE = 'HEARSAY_BENCH_DURABILITY';

/** The option for `createNode`. Without `--durability`, each build has its default. */
export function durabilityOption() {
  const durability = /** @type {'power' | 'process' | undefined} */ (globalThis.process?.env[DURABILITY_VARIABLE]);
  return durability === undefined ? {} : { durability };
}
