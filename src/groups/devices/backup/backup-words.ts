/**
 * The six words that open a backup. hearsay makes them: with those that people choose themselves, a thief of the file
 * would soon be in.
 */
import { primitives } from '../../../base/crypto/index.ts';
import { HearsayError } from '../../../base/errors.ts';
import { lazily } from '../../../base/util/lazy-import.ts';

/** 66 bits. With 100 cores and half a second for each guess, that is ten billion years. */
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
  // The list has 2,048 words, so none is more likely than another.
  return ORDINALS.map((_, i) => list[(random[2 * i]! * 256 + random[2 * i + 1]!) % list.length]).join(' ');
}

/**
 * The words as {@link makeWords} wrote them. People type them in capitals, on several lines, or with numbers.
 * @throws HearsayError `HEARSAY_BAD_BACKUP`. It never shows a word
 */
export async function readWords(typed: string): Promise<string> {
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
