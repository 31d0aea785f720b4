/**
 * An agent that persists the web page's access key, the secret in the page's URL with which a browser authenticates to
 * the node. It also gives the CLI that URL.
 */
import { randomBytes } from 'node:crypto';
import { save, type Agent } from '../../../base/agent.ts';
import type { PageAddress } from '../../../node/control/controlled-node.ts';

const KEY_BYTES = 16;
export const KEY = '/key';

/** The key lasts as long as the node's directory, so an open page reconnects after a restart. */
export function pageAgent(address: () => PageAddress | undefined): Agent {
  return {
    onInit: () => save('key', randomBytes(KEY_BYTES).toString('base64url')),
    onPeek: (path, { saved }) => (path === KEY ? saved.get('key') : address()),
  };
}
