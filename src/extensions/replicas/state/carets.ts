/** I/O adapter. Tells a text field where its store has seen the user's caret go. */
import { expect } from '../../../base/errors.ts';
import { textEdits, type TextEdit } from './text-diff.ts';

/** More than the changes between two renderings (our choice). */
const MAX_PLACES = 8;

/** Where a caret stood in one version of its text. */
export interface Place {
  /** The same object until the user's next edit. */
  readonly caret: object;
  readonly text: string;
  readonly index: number;
  /** An undo or a redo has put it there. */
  readonly isJump: boolean;
}

/** Newest first. */
const places: Place[] = [];
let composition: object | undefined;

/** Notes that an IME's composition has begun. @returns ends it */
export function beginComposition(): () => void {
  const token = {};
  composition = token;
  // A store captures the composition's last edit in a microtask, which is queued by then.
  return () =>
    queueMicrotask(() => {
      if (composition === token) composition = undefined;
    });
}

/** The same object for all edits of one composition. */
export function currentComposition(): object | undefined {
  return composition;
}

export function notePlace(place: Place): void {
  if (places.unshift(place) > MAX_PLACES) places.pop();
}

/** The place of the user's undo or redo, if that has just made this text. */
export function jumpIn(text: string): number | undefined {
  return places[0]?.isJump === true && places[0].text === text ? places[0].index : undefined;
}

/**
 * Where an index of a string, such as a caret, belongs after the string has changed. It stays before text that was
 * inserted right at it, and the end of the user's last edit stays behind that edit.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 * @beta
 * @example shiftedIndex('a cat', 'a big cat', 4); // 8
 */
export function shiftedIndex(before: string, after: string, index: number): number {
  for (const [field, text] of Object.entries({ before, after }))
    expect(typeof text === 'string', field, 'to be a string', typeof text);
  expect(Number.isInteger(index) && index >= 0, 'index', 'to be an integer from 0', index);
  const wasThere = ({ caret }: Place): boolean =>
    places.some((one) => one.caret === caret && one.index === index && one.text === before);
  const known = before === after ? undefined : places.find((one) => one.text === after && wasThere(one));
  if (known !== undefined) return known.index;
  const shiftOf = ([at, cut, text]: TextEdit): number => (at >= index ? 0 : text.length - Math.min(cut, index - at));
  return textEdits(before, after).reduce((now, edit) => now + shiftOf(edit), Math.min(index, before.length));
}
