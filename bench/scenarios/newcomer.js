/** Measures what it costs a new member to get the history of a group. */
import { inChatProcess, startAuthor } from '../lib/chat-process.js';
import { LINE_BYTES } from '../lib/lines.js';
import { STORING_CHATS } from '../lib/systems.js';

/** @import { ChatProcess } from '../lib/chat-process.js' */
/** @import { Scenario } from '../lib/types.d.mts' */

/** @type {Scenario<ChatProcess>} */
export const scenario = {
  name: 'newcomer',
  about: `One member has written messages of ${LINE_BYTES} bytes. A new process with an empty store joins. Its CPU counts from the import until its app has all messages and its store is closed. "Author" is the CPU of the member who serves them.`,
  folder: 'chats',
  systems: STORING_CHATS,
  headline: 'cpuMs',
  columns: [
    { name: 'cpuMs', title: 'newcomer, CPU ms', digits: 0, spread: true },
    { name: 'authorCpuMs', title: 'author, CPU ms', digits: 0, spread: true },
  ],
  settings: ({ messages = 10_000 }) => [{ messages }],
  prepare: (system, setting) => startAuthor(system, Number(setting['messages'])),
  async measure(system, setting, { profile }, author) {
    const [invite, count] = [await author.ask('invite'), Number(setting['messages'])];
    const before = await author.ask('spent');
    const cpuMs = await inChatProcess((newcomer) => newcomer.ask('catchUp', { system, invite, count }), profile);
    return { cpuMs, authorCpuMs: (await author.ask('spent')) - before };
  },
};
