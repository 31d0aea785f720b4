/** Keeps the page's key, and tells the `hearsay` command where the page is. */
import { randomBytes } from 'node:crypto';
import { save } from '../../../base/agent.ts';
import type { Agent } from '../../../base/agent.ts';
import type { PageAddress } from '../../../node/control/port.ts';

const KEY_BYTES = 16;
export const KEY = '/key';

/** The key stays the same as long as the node keeps its directory, so an open page goes on after a restart. */
export function pageAgent(address: () => PageAddress | undefined): Agent {
  return {
    onInit: () => save('key', randomBytes(KEY_BYTES).toString('base64url')),
    onPeek: (path, { saved }) => (path === KEY ? saved.get('key') : address()),
  };
}
