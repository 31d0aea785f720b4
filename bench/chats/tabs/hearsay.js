/** A member of a hearsay group in a browser tab. */
import { createNode } from 'hearsay';

/** @type {import('../../lib/types.d.mts').JoinInTab} */
export async function join({ link = '' }, onCount) {
  const node = await createNode({ dir: 'tab', direct: false });
  let count = 0;
  (await node.accept(link)).messages$.subscribe(() => onCount((count += 1)));
}
