/**
 * The backup file format: the content, encrypted with a passphrase of six words (docs/protocol/backup.md).
 *
 *     hearsay-backup-1\n · salt 16 · ChaCha20-Poly1305 of the content · SHA-256 of all before 32
 *
 * The key is scrypt of the words and the salt. Each file has a salt of its own, so all can have the same nonce.
 */
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { badBackup, readWords } from './backup-passphrase.ts';

const encoder = new TextEncoder();
const VERSION = 1;
const HEAD: Uint8Array = encoder.encode(`hearsay-backup-${VERSION}\n`);
const SALT_BYTES = 16;
const HASH_BYTES = 32;
const CIPHERTEXT_AT: number = HEAD.length + SALT_BYTES;
const NONCE = new Uint8Array(12);
/** The scrypt cost, as log2 of N. It takes 128 MiB and half a second for each guess: OWASP's first choice. */
const LOG2_COST = 17;

/** Whether the value is an `ArrayBuffer`. Unlike `instanceof`, this accepts one of another realm, such as an iframe. */
function isArrayBuffer(data: unknown): data is ArrayBuffer {
  return Object.prototype.toString.call(data) === '[object ArrayBuffer]';
}

export async function encryptBackup(content: Uint8Array, words: string): Promise<Uint8Array> {
  const salt = primitives().randomBytes(SALT_BYTES);
  const sealed = primitives().seal(await keyOf(words, salt), NONCE, content, HEAD);
  const file = concat([HEAD, salt, sealed]);
  return concat([file, primitives().sha256(file)]);
}

/**
 * Accepts a `Uint8Array`, or the `ArrayBuffer` as which a browser reads a file.
 * @throws HearsayError `HEARSAY_BAD_BACKUP` for anything else
 */
export function bytesOf(data: unknown): Uint8Array {
  if (isBytes(data)) return data;
  if (isArrayBuffer(data)) return new Uint8Array(data);
  throw badBackup(
    'data',
    'This is no backup of hearsay. Give the content of the file, as a Uint8Array or an ArrayBuffer.',
  );
}

/**
 * Checks the file's header and checksum, which needs no passphrase.
 * @throws HearsayError `HEARSAY_BAD_BACKUP`
 */
export function checkBackup(data: Uint8Array): void {
  const version = /^hearsay-backup-(\d{1,9})\n/.exec(String.fromCharCode(...bytesOf(data).subarray(0, 32)))?.[1];
  if (!version) throw badBackup('data', 'This file is no backup of hearsay.');
  if (Number(version) > VERSION)
    throw badBackup('data', 'A later version of hearsay made this backup. Update hearsay, and try again.');
  const end = data.length - HASH_BYTES;
  if (end < CIPHERTEXT_AT || !primitives().isSame(primitives().sha256(data.subarray(0, end)), data.subarray(end)))
    throw badBackup('data', 'This backup is damaged: a part of the file is missing, or was changed. Use another copy.');
}

/**
 * Decrypts a backup file.
 * @param typed the backup's passphrase of six words, as the user typed it
 * @throws HearsayError `HEARSAY_BAD_BACKUP`
 */
export async function decryptBackup(data: Uint8Array, typed: string): Promise<Uint8Array> {
  checkBackup(data);
  const key = await keyOf(await readWords(typed), data.subarray(HEAD.length, CIPHERTEXT_AT));
  const content = primitives().open(key, NONCE, data.subarray(CIPHERTEXT_AT, -HASH_BYTES), HEAD);
  if (content === undefined)
    throw badBackup('words', 'These are not the words of this backup. Each file has its own six words.');
  return content;
}

function keyOf(words: string, salt: Uint8Array): Promise<Uint8Array> {
  return primitives().scrypt(encoder.encode(words), salt, LOG2_COST);
}
