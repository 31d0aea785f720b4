/** Measures each word of the bar. */
import type { Tab } from './chromium.ts';

interface Box {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
}
interface Element {
  readonly childNodes: Iterable<{ readonly nodeType: number; data: string }>;
  readonly shadowRoot: Element;
  querySelectorAll(selector: string): Iterable<Element>;
  closest(selector: string): Element | null;
  checkVisibility(): boolean;
  getBoundingClientRect(): Box;
}
declare const document: Element;
declare const getComputedStyle: (element: Element) => { readonly textOverflow: string };
declare const Range: new () => {
  setStart(node: object, at: number): void;
  setEnd(node: object, at: number): void;
  getClientRects(): Iterable<Box>;
};

/**
 * The words that break across lines, or leave their button, their frame or the screen.
 * @param stretch makes each word this much longer for the measurement, as a translation would
 */
export function layoutFaults(tab: Tab, width: number, stretch: number): Promise<string[]> {
  return tab.run(measure, width, stretch);
}

function measure(width: number, stretch: number): string[] {
  // No line of a phone has room for a longer one, such as an address in an error.
  const longestWord = 24;
  const faults: string[] = [];
  const elements = [...document.querySelectorAll('hearsay-bar')]
    .flatMap((bar) => [...bar.shadowRoot.querySelectorAll('*')])
    .filter((one) => one.checkVisibility() && one.closest('.unseen, details:not([open])') === null);
  const texts = elements.flatMap((parent) =>
    [...parent.childNodes].filter(({ nodeType }) => nodeType === 3).map((node) => ({ parent, node, data: node.data })),
  );
  for (const { node, data } of texts)
    node.data = data.replace(/\p{L}+/gu, (word) => word.padEnd(Math.round(word.length * stretch), word.toLowerCase()));
  for (const { parent, node } of texts) {
    const frames = ['button', '.note, .pill, dialog'].flatMap(
      (one) => parent.closest(one)?.getBoundingClientRect() ?? [],
    );
    const isShortened = getComputedStyle(parent).textOverflow === 'ellipsis';
    for (const { 0: word, index } of node.data.matchAll(/\p{L}+/gu)) {
      const range = new Range();
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      const boxes = isShortened
        ? [parent.getBoundingClientRect()]
        : [...range.getClientRects()].filter((box) => box.right > box.left);
      const isOutside = (box: Box): boolean =>
        [...frames, { left: 0, right: width }].some(({ left, right }) => box.left < left - 1 || box.right > right + 1);
      if (new Set(boxes.map(({ top }) => top)).size > 1 && word.length <= longestWord) faults.push(`${word} breaks`);
      if (boxes.some(isOutside)) faults.push(`${word} overflows`);
    }
  }
  for (const { node, data } of texts) node.data = data;
  return faults;
}
