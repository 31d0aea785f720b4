/** `hearsay/share`: shares a page's data in one call. It composes `tabNode`, a group, its links and a bar. */
import { sharePage } from '#share';
import { checkOptions } from './check-options.ts';
import type { SharedPage, ShareOptions } from './share-types.ts';
import { checkTexts } from './texts.ts';

export type { SharedPage, ShareOptions } from './share-types.ts';

/**
 * Shares a store, or keys of `localStorage`, with the people whom the user invites. A second call with the same `name`
 * replaces the first, as in a hot reload. Outside a page it opens nothing.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 * @beta
 * @example share({ name: 'board', relay: 'wss://relay.example', store: useBoard, state: zustandState(['cards']) });
 */
export function share<Store extends object = object, State = unknown>(options: ShareOptions<Store, State>): SharedPage {
  const untyped = options as unknown as ShareOptions;
  checkOptions(untyped);
  // The classic script checks these later, since the texts would double the part that blocks a page.
  checkTexts(untyped.texts);
  return sharePage(untyped);
}
