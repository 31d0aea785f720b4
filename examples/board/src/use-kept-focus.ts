import { shiftedIndex } from 'hearsay/stores';
import { useLayoutEffect } from 'react';

let left: { readonly id: string; readonly text: string; readonly start: number; readonly end: number } | undefined;

/** A card that a friend moves to another column is a new element, which takes over the focus and the caret. */
export function useKeptFocus(id: string): void {
  useLayoutEffect(() => {
    const field = document.getElementById(id) as HTMLTextAreaElement;
    if (left?.id === id) {
      const { text, start, end } = left;
      field.focus();
      field.setSelectionRange(shiftedIndex(text, field.value, start), shiftedIndex(text, field.value, end));
    }
    return () => {
      if (document.activeElement !== field) return;
      left = { id, text: field.value, start: field.selectionStart, end: field.selectionEnd };
      // A removed card that returns later must not take the focus.
      queueMicrotask(() => (left = undefined));
    };
  }, [id]);
}
