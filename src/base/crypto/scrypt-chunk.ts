/**
 * The code-splitting entry for scrypt, which shares noble's hash functions with the node's main chunk. A bundler would
 * move such shared code into an extra chunk. The build (`scripts/build/on-demand.js`) prevents that, but only for
 * entries in `src`. That is why scrypt is loaded through this file, and not by a direct `import()` of the noble
 * package.
 */
export { scryptAsync } from '@noble/hashes/scrypt.js';
