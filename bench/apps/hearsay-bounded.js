/** `app.call` on a state that stays small, so that only the log grows. */
import * as hearsay from 'hearsay';
import { callersOf } from './hearsay/wrapped.js';

export const member = callersOf(hearsay, 200);
