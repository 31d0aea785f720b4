/** Runs before each test file, and resets the module state that runtime.js would carry over from the file before. */
import { afterAll } from '@jest/globals';
import { resetWake } from '../../src/base/platform/wake-detector.ts';
import { loadReplica } from '../../src/extensions/replicas/state/state-form.ts';
import { abandonWaits } from './until.ts';

// One node or long timer that an earlier file left keeps the shared interval alive, out of reach of fake timers.
resetWake();
// Left-over waits would poll, and later fail, in another file.
afterAll(abandonWaits);
// `withGossip` begins this import unasked, so it could outlast a file. Some tests also open a form without a node.
await loadReplica();
