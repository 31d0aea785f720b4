/**
 * Reduces display names to the characters of a `profile` under group protocol v1, which has no recent characters and no
 * zero-width joiners. A signed full name counts only if it reduces to that one. The result is the same on every engine.
 */
import { partitionPoint } from '../../../../base/util/partition-point.ts';

/**
 * The visible characters of Unicode 10, which predates every JavaScript engine that runs hearsay. Each range is a pair
 * in base 36: its distance from the end of the previous range, and the distance from its first to its last code point.
 */
const RANGES: string = [
  'w-2m y-c 2-jt 3-5 5-6 2 2-j 2-b0 2-11 3-6 2-12 2-1 3-2 2-1i 9-q 6-4 i-l 3-5a 2-1b 3-1m 3-2s f-1m 6-19 3-e 2-r ',
  '3 2-a 1i-k 2-7 n-d 2-4g 2-7 3-1 3-l 2-6 2 4-3 3-8 3-1 3-3 9 5-1 2-4 3-n 4-2 2-5 5-1 3-l 2-6 2-1 2-1 2-1 3 2-4 ',
  '5-1 3-2 4 8-3 2 8-f c-2 2-8 2-2 2-l 2-6 2-1 2-4 3-9 2-2 2-2 3 g-3 3-b 8-6 2-2 2-7 3-1 3-l 2-6 2-1 2-4 3-8 3-1 ',
  '3-2 9-1 5-1 2-4 3-h b-1 2-5 4-2 2-3 4-1 2 2-1 4-1 4-2 4-b 5-4 4-2 2-3 3 7 f-k 6-3 2-7 2-2 2-m 2-f 4-7 2-2 2-3 ',
  '8-1 2-2 6-3 3-9 9-b 2-7 2-2 2-m 2-9 2-4 3-8 2-2 2-3 8-1 8 2-3 3-9 2-1 e-3 2-7 2-2 2-1e 2-2 2-5 5-f 3-p 3-1 ',
  '2-h 4-n 2-8 2 3-6 4 5-5 2 2-7 7-9 3-2 d-1l 5-s 12-1 2 3-1 2 3 7-3 2-6 2-2 2 2 3-1 2-c 2-2 3-4 2 2-5 3-9 3-3 ',
  'x-1z 2-z 5-12 2-z 2-e 2-c 12-5h 2 6 3-ag 2-3 3-6 2 2-3 3-14 2-3 3-w 2-3 3-6 2 2-3 3-e 2-1k 2-3 3-1u 3-v 4-p ',
  '7-2d 3-5 3-ik 4-2g 8-c 2-6 c-m a-j d-c 2-2 2-1 d-2l 3-9 7-9 7-d 3-9 7-2f 9-16 6-1x b-u 2-b 5-b 5 4-15 3-4 ',
  'c-17 5-p 7-a 4-1p 3-1s 2-s 3-a 7-9 7-d 3-e 1u-23 5-18 4-37 9-1n 4-e 4-1n 1k-7 9-15 7-6x 2-7u 3-5 3-11 3-5 3-7 ',
  '2 2 2 2-u 3-1g 2-e 2-d 3-5 2-i 3-2 2-8 2-a 6-p 6-1c h-1 3-q 2-c 4-v h-w g-3v 5-ie q-a m-1eb 3-v 3-x 4-b 2-8 ',
  'q-3 h-1a 2-1a 2-43 6-18 2 6 3-1j 8-1 f-n a-6 2-6 2-6 2-6 2-6 2-6 2-6 2-6 2-2x 1j-p 2-2g d-5x r-b 5-1r 2-2d ',
  '3-2u 6-15 3-2l 2-16 6-z d-1a 2-66 2-59x b-g8a m-wc 4-1i a-9n l-53 9-4u 2-7 1s-1g 5-9 7-1j 9-1x 9-b 7-t 3-2b ',
  'c-t 4-25 2-a 5-w 2-1i a-d 3-9 3-2u p-r b-5 3-5 3-5 a-6 2-6 2-1h b-3h 3-9 7-8mb d-m 5-1c 6it-a5 3-2x 13-6 d-4 ',
  '6-p 2-4 2 2-1 2-1 2-3f i-a4 h-1r 3-1h 15-d 3-p 7-1e 2-i 2-3 5-4 2-3q 5-59 4-5 3-5 3-5 3-2 4-6 2-6 e-1 1ber-17 ',
  '5-2r d-e 3-e 2-e 2-10 b-c 4-u 2-1n 5-1o 1m-s e-17 5-8 8-1 f-5 4b-r8 c-c 4-8 8-37 d-2c 18-b 5-1j 9-9 7-13 9-t ',
  '2b-b 5-1a 2-c 4-r l-n 15 g-m 17e-wye 16-378 c-65 3-4g1 f-5rk 2e8-f1',
].join('');

/** Variation selectors, keycaps and skin tones, which must be dropped together with the emoji that they modify. */
const EMOJI_MODIFIER = /[\ufe0e\ufe0f\u20e3\u{1f3fb}-\u{1f3ff}]/u;
/** The first and last code point of each range, as one sorted list. Decoded on first use. */
let known: readonly number[] | undefined;

/**
 * Strips from a display name the characters that v1 lacks. A name without any is returned unchanged.
 * @param fallback the result if no character is left
 */
export function v1NameOf(name: string, fallback: string): string {
  let plain = '';
  let isGone = false;
  for (const character of name) {
    if (!isKnown(character.codePointAt(0)!)) isGone = true;
    else if (!isGone || !EMOJI_MODIFIER.test(character)) {
      plain += character;
      isGone = false;
    }
  }
  if (plain === name) return name;
  plain = plain.replace(/ {2,}/g, ' ').trim();
  return plain === '' ? fallback : plain;
}

function isKnown(point: number): boolean {
  known ??= ends();
  const low = partitionPoint(known, (end) => end < point);
  // An odd index means that the code point is inside a range or at its end. Otherwise it must be a range's start.
  return low % 2 === 1 || known[low] === point;
}

function ends(): readonly number[] {
  let last = 0;
  return RANGES.split(' ').flatMap((range) => {
    const [gap = '', length = '0'] = range.split('-');
    const first = last + parseInt(gap, 36);
    last = first + parseInt(length, 36);
    return [first, last];
  });
}
