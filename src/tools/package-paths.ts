/**
 * Locates files of the installed package. The built module lies two folders below the package's root, both in
 * `dist/tools` and inside a chunk in `dist/bundled`, so the same relative URLs work with and without the bundle.
 */
import { readFileSync } from 'node:fs';

/** The package's `package.json`. */
export const MANIFEST: URL = new URL('../../package.json', import.meta.url);
/** The folder of the built pages. Apps copy `film-worker.js` from there, so its path is public. */
export const BUILT_PAGES: URL = new URL('../web/page/', import.meta.url);

export function packageVersion(): string {
  return (JSON.parse(readFileSync(MANIFEST, 'utf8')) as { readonly version: string }).version;
}
