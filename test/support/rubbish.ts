/** Fills each lent buffer with rubbish as soon as it is given back, so that tests fail if somebody still reads it. */
import { lending } from '../../src/base/util/buffer-pool.ts';

const RUBBISH = 0xee;

lending.returned = (buffer) => void new Uint8Array(buffer).fill(RUBBISH);
