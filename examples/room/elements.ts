/** Finds and makes the page's elements. */
const COLOURS = 8;

export const find = <T extends HTMLElement>(selector: string): T => document.querySelector<T>(selector)!;

/** Any text may read from the right. @param person the id from which the element's colour follows */
export function element(tag: string, className: string, text: string, person?: string): HTMLElement {
  const made = Object.assign(document.createElement(tag), { className, textContent: text });
  if (text !== '') made.dir = 'auto';
  if (person !== undefined) made.dataset['colour'] = `${parseInt(person.slice(0, 4), 16) % COLOURS}`;
  return made;
}
