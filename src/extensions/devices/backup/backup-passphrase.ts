/**
 * The passphrase of a backup: six random words from the English BIP 39 list. hearsay generates them, since a thief of
 * the file would soon guess words that people choose themselves.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { HearsayError } from '../../../base/errors.ts';
import { lazily } from '../../../base/util/lazy-import.ts';

/** Six words have 66 bits. With 100 cores and half a second for each guess, trying all takes ten billion years. */
const COUNT = 6;
const ORDINALS = ['first', 'second', 'third', 'fourth', 'fifth', 'sixth'];

const loadList = /* @__PURE__ */ lazily(() =>
  import('@scure/bip39/wordlists/english.js').then(
    ({ wordlist }) => wordlist,
    (cause: unknown) => {
      throw new HearsayError('HEARSAY_NOT_SUPPORTED', {
        field: 'backup',
        message: 'The package `@scure/bip39` is missing. Install the packages of hearsay again.',
        cause,
      });
    },
  ),
);

export async function makeWords(): Promise<string> {
  const list = await loadList();
  const random = primitives().randomBytes(2 * COUNT);
  // The list has 2,048 words, which divides 65,536, so the remainder has no bias.
  return ORDINALS.map((_, i) => list[(random[2 * i]! * 256 + random[2 * i + 1]!) % list.length]).join(' ');
}

/**
 * Normalises case, whitespace and numbering.
 * @throws HearsayError `HEARSAY_BAD_BACKUP`, whose message never has one of the words
 */
export async function readWords(typed: string): Promise<string> {
  if (typeof typed !== 'string') throw badBackup('words', "Give the words as one string, such as `words.join(' ')`.");
  const list = await loadList();
  const words = typed.toLowerCase().match(/[a-z]+/g) ?? [];
  if (words.length !== COUNT)
    throw badBackup('words', `A backup has ${COUNT} words, and you gave ${words.length}. Type them again.`);
  const unknown = words.findIndex((word) => !list.includes(word));
  if (unknown >= 0)
    throw badBackup('words', `The ${ORDINALS[unknown]} word is none that hearsay uses. Check its spelling.`);
  return words.join(' ');
}

export function badBackup(part: 'data' | 'words', message: string, cause?: unknown): HearsayError {
  return new HearsayError('HEARSAY_BAD_BACKUP', { field: `backup.${part}`, message, cause });
}
