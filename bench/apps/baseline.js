/** `app.call` in the build that `--baseline` names. */
import { importBaseline } from '../lib/baseline.js';
import { callersOf } from './hearsay/wrapped.js';

export { encrypts, signs, stores } from './hearsay/wrapped.js';
/** @type {string[]} */
export const installs = [];
export const setup = 'the build of hearsay that `--baseline` names, with the same setup';
export const member = callersOf(await importBaseline());
