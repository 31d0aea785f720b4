/** Lets virtual time wait for the thread pool, where files, LevelDB and scrypt work. */
import { createHook } from 'node:async_hooks';
import { Blob } from 'node:buffer';
import { afterAll, beforeAll } from '@jest/globals';
import { turn } from '../support/until.ts';

/** The work that `getActiveResourcesInfo` does not list, by its type in `async_hooks`. */
const UNLISTED = /^(classic_level|SCRYPTREQUEST)/;
/** `readFile` and `writeFile` share their type with listed requests, so their class tells them apart. */
const UNLISTED_CLASS = /FileJob$/;
const LISTED = /^(Immediate|FSReq|CloseReq)/;

const pending = new Set<unknown>();
const hook = createHook({
  init(id, type, _trigger, resource) {
    if (type !== 'PROMISE' && (UNLISTED.test(type) || UNLISTED_CLASS.test(resource.constructor?.name))) pending.add(id);
  },
  after: (id) => void pending.delete(id),
});
const { arrayBuffer } = Blob.prototype;

beforeAll(() => {
  hook.enable();
  // Neither of the two tells when the read of a file's blob has ended.
  Blob.prototype.arrayBuffer = function () {
    const read = arrayBuffer.call(this);
    pending.add(read);
    return read.finally(() => pending.delete(read));
  };
});
afterAll(() => {
  hook.disable();
  Blob.prototype.arrayBuffer = arrayBuffer;
});

/** Resolves when the nodes have nothing more to do at this moment. */
export async function untilIdle(): Promise<void> {
  do await turn();
  while (pending.size > 0 || process.getActiveResourcesInfo().some((name) => LISTED.test(name)));
}
