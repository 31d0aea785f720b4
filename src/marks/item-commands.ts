/** The commands of an app for its items, as effects. Sans-I/O. */
import { fact, type Effect, type Mark } from '../base/agent.ts';
import { HearsayError } from '../base/errors.ts';
import type { ItemKey } from './item-types.ts';
import { ITEMS_PATH } from './reserved-paths.ts';

/** The mark of a command's fact, and of the poke by which the app's handle gives that fact. */
export const GOSSIP_ITEMS_MARK = 'gossip-items';

export type ItemCommand =
  | { readonly type: 'withdraw'; readonly mark: Mark; readonly key: ItemKey }
  | { readonly type: 'reply'; readonly address: string; readonly mark: Mark; readonly data: unknown }
  | { readonly type: 'remove'; readonly address: string };

export function itemEffect(command: ItemCommand): Effect {
  return fact([ITEMS_PATH], GOSSIP_ITEMS_MARK, command);
}

/** @internal */
export function expectItems(app: string, hasItems: boolean): void {
  const message = `No mark of the app \`${app}\` has a \`key\`, so it has no items or replies.`;
  if (!hasItems) throw new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'key', message });
}
