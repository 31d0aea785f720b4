/**
 * I/O adapter. Two strings do not tell which of two equal characters is the new one, so a store asks the focused field
 * for its last input.
 */

/** An input of the user. `before` is the field's text, of which `from` to `to` was selected. */
export interface Input {
  readonly before: string;
  readonly from: number;
  readonly to: number;
  /** The caret afterwards. */
  readonly caret: number;
}

interface Field {
  readonly value?: unknown;
  readonly selectionStart?: number | null;
  readonly selectionEnd?: number | null;
}

interface Page {
  readonly document?: object;
  addEventListener(type: 'beforeinput', listener: (event: { composedPath(): Field[] }) => void, captures: true): void;
}

let last: (Omit<Input, 'caret'> & { readonly field: WeakRef<Field> }) | undefined;

function heard(event: { composedPath(): Field[] }): void {
  const [field = {}] = event.composedPath();
  const { value: before, selectionStart: from, selectionEnd: to } = field;
  const isText = typeof before === 'string' && typeof from === 'number' && typeof to === 'number';
  last = isText ? { before, from, to, field: new WeakRef(field) } : undefined;
}

/** A second call adds no second listener. */
export function followInputs(): void {
  const page = globalThis as unknown as Page;
  if (page.document !== undefined) page.addEventListener('beforeinput', heard, true);
}

/** The input that has given a field this text. It is returned once. */
export function inputOf(text: string): Input | undefined {
  const [input, field] = [last, last?.field.deref()];
  if (input === undefined || field?.value !== text) return undefined;
  last = undefined;
  return { ...input, caret: field.selectionEnd ?? 0 };
}
