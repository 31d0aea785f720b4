/** `state` among friends. */
import * as hearsay from 'hearsay';
import * as adapters from 'hearsay/stores';
import { editorsOf } from './hearsay/store.js';

export { encrypts, installs, stores } from './hearsay/wrapped.js';
export const setup = '`state` on a Zustand store with a growing list, and zod. The edits of one turn are one change';
export const signs = 'each change';

export const member = editorsOf(hearsay, adapters);
