/**
 * The code-splitting entry for scrypt. The browser build adds an import to each such entry in `src`, so that the
 * bundler leaves noble's hash functions together in one chunk. A direct `import()` of the noble package would bypass
 * that build step, hence this re-export.
 */
export { scryptAsync } from '@noble/hashes/scrypt.js';
