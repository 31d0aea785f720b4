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
export function startAuthor(system, count) {
  return startChatProcess(async (author) => {
    await author.ask('start', { system, members: 1 });
    await author.ask('write', count);
  });
}

/** Starts a process that the caller ends, unless `prepare` fails. @param {(process: ChatProcess) => unknown} prepare */
export async function startChatProcess(prepare) {
  const child = /** @type {ChatProcess} */ (new Child(PROGRAM));
  try {
    await prepare(child);
    return child;
  } catch (error) {
    await child.end();
    throw error;
  }
}
