/**
 * Finds the instance of Yjs that created a document. An app may load several, and their classes are incompatible, so
 * only that instance may change the document.
 */
import * as Y from 'yjs';
import { HearsayError } from '../../base/errors.ts';

export type Yjs = typeof Y;

/** The instance of Yjs that hearsay imports. */
export const importedYjs: Yjs = Y;

/**
 * @param known the instances that may have created the document
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if `doc` is no document, or comes from an unreachable instance
 */
export function yjsOf(doc: Y.Doc, known: Iterable<Yjs> = [Y]): Yjs {
  const isFrom = (yjs: Yjs | undefined): boolean => yjs !== undefined && doc instanceof yjs.Doc;
  const found = [...known].find(isFrom);
  if (found !== undefined) return found;
  const required = requiredYjs();
  if (required !== undefined && isFrom(required)) return required;
  throw new HearsayError('HEARSAY_BAD_CONFIG', {
    field: 'doc',
    message:
      typeof (doc as Partial<Y.Doc> | undefined)?.transact === 'function'
        ? 'This app loads Yjs twice, and hearsay got a document of the other copy. Make `npm ls yjs` show one version (`npm dedupe`), and let your bundler take `yjs` from one place.'
        : 'Expected `doc` to be a document of Yjs: new Y.Doc().',
  });
}

/** Returns Node's `require('yjs')`, a separate instance that CommonJS apps use. */
function requiredYjs(): Yjs | undefined {
  const { process } = globalThis as { readonly process?: { getBuiltinModule?(name: string): unknown } };
  const module = process?.getBuiltinModule?.('node:module') as
    { createRequire(from: string): (name: string) => unknown } | undefined;
  try {
    return module?.createRequire(import.meta.url)('yjs') as Yjs | undefined;
  } catch {
    return undefined;
  }
}
