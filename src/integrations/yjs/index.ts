/**
 * `hearsay/yjs`: Yjs documents (CRDTs) that all members of a group replicate and store. Small updates are broadcast to
 * the members who are online. Anti-entropy delivers the rest, as it does for messages. See
 * docs/extensions/integrations/yjs.md.
 */
import * as Y from 'yjs';
import { expectObject } from '../../base/argument-checks.ts';
import { HearsayError } from '../../base/errors.ts';
import { DocumentReplica } from './document-replica.ts';
import { expectGroup, HearsayProvider, type AnyGroup } from './hearsay-provider.ts';

export { HearsayProvider } from './hearsay-provider.ts';
export type { ProviderEvents } from './provider-emitter.ts';

/** The documents of {@link openDoc}, by group and name. */
const opened = new WeakMap<AnyGroup, Map<string, Y.Doc>>();

/**
 * Returns the group's `Y.Doc` of that name, by default `doc`. It is the same object at each call with the same `group`
 * object, until you destroy it. It fills a moment later, so observers that you add at once see everything.
 * `doc.whenSynced` waits for that, and rejects with `HEARSAY_CLOSED` if the group was closed already. Throws
 * `HEARSAY_BAD_CONFIG` if `group` is no group.
 * @param name for more than one document in a group
 * @beta
 * @example const list = openDoc(trip).getArray<string>('shopping');
 */
export function openDoc(group: AnyGroup, name: string = 'doc'): Y.Doc {
  if ((group as unknown) instanceof Promise)
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: 'group',
      message: 'openDoc() got a promise. Did you forget "await" before node.group()?',
    });
  expectGroup(group);
  const docs = opened.get(group) ?? new Map<string, Y.Doc>();
  opened.set(group, docs);
  const known = docs.get(name);
  if (known?.isDestroyed === false) return known;
  const { doc, whenSynced } = new HearsayProvider(group, new Y.Doc(), name, false);
  // Yjs only ever resolves `doc.whenSynced`, so it would stay pending on a closed group.
  const synced = doc.whenSynced;
  doc.whenSynced = Promise.race([synced, whenSynced.then(() => synced)]);
  // An app that does not await it must not end with an unhandled rejection.
  doc.whenSynced.catch(() => undefined);
  docs.set(name, doc);
  doc.once('destroy', () => docs.get(name) === doc && docs.delete(name));
  return doc;
}

/**
 * Resolves once every change so far is on this device's disk, in each group that shares the document. It rejects if a
 * change cannot be saved, or if the latest change was undone: with `HEARSAY_REFUSED` for a reader's,
 * `HEARSAY_NOT_A_MEMBER` for a removed device's, and `HEARSAY_TOO_LARGE` for a large value. It rejects with
 * `HEARSAY_CLOSED` for a change after its
 * provider or group was closed, and with `HEARSAY_BAD_CONFIG` if no group has ever shared the document.
 * @beta
 * @example list.push(['milk']); await whenSaved(doc);
 * @throws HearsayError if it cannot be saved, or if no group shares the document
 */
export async function whenSaved(doc: Y.Doc): Promise<void> {
  expectObject('doc', doc);
  const documents = DocumentReplica.of(doc);
  if (documents.length === 0)
    throw new HearsayError('HEARSAY_BAD_CONFIG', {
      field: 'doc',
      message: 'No group shares this document. Get it from openDoc(), or connect it with a HearsayProvider.',
    });
  await Promise.all(documents.map((document) => document.whenSaved(doc)));
}
