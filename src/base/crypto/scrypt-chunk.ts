/**
 * The code-splitting entry for scrypt. The browser build (`scripts/on-demand.js`) makes each such entry in `src` import
 * the node's main chunk, so that the bundler leaves shared code, here noble's hash functions, in that chunk instead of
 * splitting it off. A direct `import()` of the noble package would bypass that build step, hence this re-export.
 */
export { scryptAsync } from '@noble/hashes/scrypt.js';
