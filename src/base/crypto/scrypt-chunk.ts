/**
 * The code-splitting entry for scrypt. The page's build adds an import to each such entry in `src`, which keeps noble's
 * hash functions together in one chunk. A direct `import()` of the package would not get that added import.
 */
export { scryptAsync } from '@noble/hashes/scrypt.js';
