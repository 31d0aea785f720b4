/** Starts the processes of chat-worker.js. */
import { Child } from './child.js';

/** @import { ChatWorkerApi } from './chat-worker.js' */
/** @typedef {Child<ChatWorkerApi>} ChatProcess */

const PROGRAM = new URL('chat-worker.js', import.meta.url);

/**
 * Runs `body` with a new process, and ends the process afterwards.
 * @template T
 * @param {(process: ChatProcess) => Promise<T>} body
 * @param {string} [profile] a directory for a CPU profile
 */
export async function inChatProcess(body, profile) {
  const child = /** @type {ChatProcess} */ (new Child(PROGRAM, profile));
  try {
    return await body(child);
  } finally {
    await child.end();
  }
}

/**
 * Starts the only member of a group, who has written `count` messages.
 * @param {string} system
 * @param {number} count
 */
export async function startAuthor(system, count) {
  const author = /** @type {ChatProcess} */ (new Child(PROGRAM));
  try {
    await author.ask('start', { system, members: 1 });
    await author.ask('write', count);
    return author;
  } catch (error) {
    await author.end();
    throw error;
  }
}
