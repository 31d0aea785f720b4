/**
 * Lowers the cost of scrypt for the test file that imports this. A real backup or restore takes half a second of CPU,
 * to make guesses slow. backup-file.test.ts pays that.
 */
import { afterAll, beforeAll } from '@jest/globals';
import { primitives } from '../../src/base/crypto/index.ts';

const { scrypt } = primitives();
// It is no spy, which a test's `restoreAllMocks` would end.
beforeAll(() => void (primitives().scrypt = (words, salt) => scrypt(words, salt, 10)));
afterAll(() => void (primitives().scrypt = scrypt));
