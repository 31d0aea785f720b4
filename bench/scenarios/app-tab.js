/** Measures what it costs a browser tab to get a friend's calls. */
import { startAuthor } from '../lib/chat-process.js';
import { LINE_BYTES } from '../lib/lines.js';
import { catchUpInTab, scenario as tab } from './tab.js';

/** @import { ChatProcess } from '../lib/chat-process.js' */
/** @import { Scenario } from '../lib/types.d.mts' */

/** @type {Scenario<ChatProcess>} */
export const scenario = {
  ...tab,
  name: 'app-tab',
  about: `As \`tab\`, with a friend who has made calls of ${LINE_BYTES} bytes. With \`--baseline\`, both the friend and the tab also run that checkout.`,
  folder: 'apps',
  systems: ['hearsay', 'automerge'],
  hasBaseline: true,
  prepare: (system, setting) => startAuthor(`apps/${system}`, Number(setting['messages'])),
  measure(system, setting, { profile, baseline }, author) {
    const entry = system === 'automerge' ? 'chats/tabs/automerge' : 'apps/tabs/hearsay';
    const checkout = system === 'baseline' ? baseline : undefined;
    return catchUpInTab(entry, author, Number(setting['messages']), { profile, checkout });
  },
};
