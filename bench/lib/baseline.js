/** Finds the build of hearsay that `--baseline` names. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import process from 'node:process';
import { pathToFileURL } from 'node:url';

/** Carries `--baseline` to the measured processes. */
export const BASELINE_VARIABLE = 'HEARSAY_BASELINE';

/** @returns {Promise<typeof import('hearsay')>} */
export function importBaseline() {
  const manifest = join(process.env[BASELINE_VARIABLE] ?? '', 'package.json');
  return import(String(new URL(createRequire(manifest)(manifest).exports['.'].node, pathToFileURL(manifest))));
}
