/** `app.call` among friends. */
import * as hearsay from 'hearsay';
import { callersOf } from './hearsay/wrapped.js';

export { encrypts, installs, signs, stores } from './hearsay/wrapped.js';
export const setup =
  '`app.call` on a growing list, with zod and `snapshot`. All are friends, over WebSockets. One order';
export const member = callersOf(hearsay);
