/**
 * Locates files of the installed package. This module is as deep in `dist` as the chunks of `dist/bundled`, so the
 * relative URLs hold with and without the bundle.
 */

/** The package's `package.json`. */
export const MANIFEST: URL = new URL('../../package.json', import.meta.url);
/**
 * The folder of the bundled web pages. Its path is public API, because apps copy the service worker `film-worker.js`
 * from there (docs/guides/file-sharing.md).
 */
export const BUILT_PAGES: URL = new URL('../web/page/', import.meta.url);
