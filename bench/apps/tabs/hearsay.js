/** A friend with a wrapped list in a browser tab. */
import * as hearsay from 'hearsay';
import { wrappedList } from '../hearsay/wrapped.js';

/** @type {import('../../lib/types.d.mts').JoinInTab} */
export async function join({ link = '' }, onCount) {
  const node = await hearsay.createNode({ dir: 'tab', direct: false });
  const lines = new Set();
  await node.run(
    'list',
    wrappedList(hearsay, (line) => onCount(lines.add(line).size)),
  );
  await node.pals.redeem(link);
}
