/** The code-splitting entry for scrypt. As a file of ours it gets the import that keeps noble's hashes in one chunk. */
export { scryptAsync } from '@noble/hashes/scrypt.js';
