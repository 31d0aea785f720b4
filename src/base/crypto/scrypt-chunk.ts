/**
 * The code-splitting entry for scrypt. The bundler adds an import to each entry in `src`, which keeps noble's hashes in
 * one chunk; a direct `import()` of the package would not get it.
 */
export { scryptAsync } from '@noble/hashes/scrypt.js';
