/** Finds the edits between two strings, by a patience diff. They are guesses, and no part of the format. */
import { stayersOf } from './stayers.ts';

/** Replaces `cut` units from `at` on. */
export type TextEdit = readonly [at: number, cut: number, text: string];

const WORD = /[\p{L}\p{N}]/u;
/** Lines, and else words. In a script without spaces, each character is one. */
const TOKENS = [/[^\n]+/g, /(?:(?![\p{sc=Han}\p{sc=Hira}\p{sc=Kana}\p{sc=Thai}])[\p{L}\p{N}])+|\p{RI}{2}|\S/gu];
/** The parts of a word or a flag, of which a replacement keeps none. An IME replaces single syllables. */
const JOINED = /(?:(?![\p{sc=Han}\p{sc=Hira}\p{sc=Kana}\p{sc=Thai}\p{sc=Hang}])[\p{L}\p{N}\p{M}\p{RI}])*/u.source;
const [JOINED_HEAD, JOINED_TAIL] = [new RegExp(`^${JOINED}`, 'u'), new RegExp(`${JOINED}$`, 'u')];
const MAX_WORD_LENGTH = 32;
const MAX_DEPTH = 8;
/** Slices of this length compare natively, and so much faster than their units. */
const STRIDE = 256;

/**
 * The edits in ascending order, with offsets of `old`. None splits a surrogate pair.
 * @param caret where the last edit ended, which decides among equal characters
 */
export function textEdits(old: string, next: string, caret = -1, depth = 0): TextEdit[] {
  if (old === next) return [];
  const most = Math.min(old.length, next.length);
  let [head, tail] = [commonHead(old, next, most), commonTail(old, next, most)];
  if (head + tail >= most) {
    const edit = slidingEdit(old, next, most - tail, head, caret);
    if (edit !== undefined) return [edit];
    tail = most - head;
  }
  if (isInPair(old, head) || isInPair(next, head)) head -= 1;
  if (tail > 0 && (isInPair(old, old.length - tail) || isInPair(next, next.length - tail))) tail -= 1;
  // A single letter is a correction, which two people may make at once.
  if (head + tail < most && head + tail < Math.max(old.length, next.length) - 1) {
    if ([old, next].every((text) => wordAfter(text, head) > 0)) head -= wordBefore(old, head);
    if ([old, next].every((text) => wordBefore(text, text.length - tail) > 0))
      tail -= wordAfter(old, old.length - tail);
  }
  const edits = editsAroundTokens(old.slice(head, old.length - tail), next.slice(head, next.length - tail), depth);
  return edits.map(([at, cut, text]) => [head + at, cut, text]);
}

/** The edit that replaces a selection, if that explains the new string. */
export function replacement(old: string, next: string, from: number, to: number): TextEdit | undefined {
  const end = next.length - (old.length - to);
  const fits = from < to && end >= from && next.startsWith(old.slice(0, from)) && next.endsWith(old.slice(to));
  const splits = isInPair(old, from) || isInPair(old, to);
  return fits && !splits ? [from, to - from, next.slice(from, end)] : undefined;
}

/** A three-way merge that keeps all that either side inserted. */
export function mergedText(base: string, ours: string, theirs: string): string {
  const edits = [...textEdits(base, ours), ...textEdits(base, theirs)].sort((a, b) => a[0] - b[0] || a[1] - b[1]);
  let [result, used] = ['', 0];
  for (const [at, cut, text] of edits)
    [result, used] = [result + base.slice(used, at) + text, Math.max(used, at + cut)];
  return result + base.slice(used);
}

function wordAfter(text: string, at: number): number {
  return JOINED_HEAD.exec(text.slice(at, at + MAX_WORD_LENGTH))![0].length;
}

function wordBefore(text: string, at: number): number {
  return JOINED_TAIL.exec(text.slice(Math.max(0, at - MAX_WORD_LENGTH), at))![0].length;
}

function commonHead(a: string, b: string, most: number): number {
  let n = 0;
  while (n + STRIDE <= most && a.slice(n, n + STRIDE) === b.slice(n, n + STRIDE)) n += STRIDE;
  while (n < most && a.charCodeAt(n) === b.charCodeAt(n)) n += 1;
  return n;
}

function commonTail(a: string, b: string, most: number): number {
  let n = 0;
  while (n + STRIDE <= most && a.slice(-n - STRIDE, a.length - n) === b.slice(-n - STRIDE, b.length - n)) n += STRIDE;
  while (n < most && a.charCodeAt(a.length - 1 - n) === b.charCodeAt(b.length - 1 - n)) n += 1;
  return n;
}

/** One insertion or deletion that fits anywhere from `low` to `high`: at the caret, or else as a line or a word. */
function slidingEdit(old: string, next: string, low: number, high: number, caret: number): TextEdit | undefined {
  const [isCut, size] = [old.length > next.length, Math.abs(old.length - next.length)];
  const [long, wanted] = isCut ? [old, caret - size] : [next, caret];
  const fits = (at: number): boolean => at >= low && at <= high && !isInPair(long, at) && !isInPair(long, at + size);
  const startsWord = (at: number): boolean => WORD.test(long[at]!) && !WORD.test(long[at - 1] ?? '');
  const places = Array.from({ length: Math.min(high - low, STRIDE) + 1 }, (_, back) => high - back).filter(fits);
  const atLine = places.find((at) => long[at] === '\n') ?? places.find((at) => (long[at - 1] ?? '\n') === '\n');
  const at = fits(wanted) ? wanted : (atLine ?? places.find(startsWord) ?? places[0]);
  if (at === undefined) return undefined;
  return isCut ? [at, size, ''] : [at, 0, next.slice(at, at + size)];
}

/** Tokens that occur once in each string stay. */
function editsAroundTokens(old: string, next: string, depth: number): TextEdit[] {
  for (const pattern of depth < MAX_DEPTH ? TOKENS : []) {
    const [olds, news] = [singlesIn(old, pattern), singlesIn(next, pattern)];
    const common = [...news.keys()].filter((token) => olds.has(token));
    if (common.length === 0) continue;
    let [left, right] = [0, 0];
    return [undefined, ...stayersOf([...olds.keys()], common)].reverse().flatMap((token) => {
      const [from, a, b] = [left, olds.get(token!) ?? old.length, news.get(token!) ?? next.length];
      const edits = textEdits(old.slice(left, a), next.slice(right, b), -1, depth + 1);
      [left, right] = [a + (token?.length ?? 0), b + (token?.length ?? 0)];
      return edits.map(([at, cut, text]): TextEdit => [from + at, cut, text]);
    });
  }
  const kept = old === '' ? -1 : next.indexOf(old);
  if (kept <= 0 || kept + old.length === next.length) return [[0, old.length, next]];
  return [
    [0, 0, next.slice(0, kept)],
    [old.length, 0, next.slice(kept + old.length)],
  ];
}

function singlesIn(text: string, pattern: RegExp): Map<string, number> {
  const places = new Map<string, number>();
  for (const { 0: token, index } of text.matchAll(pattern)) places.set(token, places.has(token) ? -1 : index);
  return new Map([...places].filter(([, at]) => at >= 0));
}

function isInPair(text: string, at: number): boolean {
  return at > 0 && text.codePointAt(at - 1)! > 0xffff;
}
