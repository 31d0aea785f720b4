/** The least storage for a CRDT library that brings none: a snapshot, and a file to which updates are appended. */
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';

/**
 * A newcomer's `invite` is the path of a friend's snapshot, which it copies.
 * @param {import('../../lib/store-person.js').Place} place
 * @param {{ load(bytes: Uint8Array): void, save(): Uint8Array }} doc
 */
export function fileDocument({ dir, invite }, doc) {
  const path = join(dir, 'snapshot');
  mkdirSync(dir, { recursive: true });
  const snapshot = existsSync(invite ?? path) ? readFileSync(invite ?? path) : undefined;
  if (snapshot !== undefined) doc.load(snapshot);
  if (snapshot !== undefined && invite !== undefined) writeFileSync(path, snapshot);
  const updates = openSync(join(dir, 'updates'), 'w');
  return {
    append: (/** @type {Uint8Array} */ update) => void writeSync(updates, update),
    saved: () => undefined,
    invite: () => path,
    traffic: () => ({ bytes: snapshot?.length ?? 0 }),
    close() {
      closeSync(updates);
      writeFileSync(path, doc.save());
    },
  };
}
