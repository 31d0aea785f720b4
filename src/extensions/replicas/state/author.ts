/** A session remembers its own edits, so that the next ones continue them. */
import { keepNewest } from '../../../base/util/fifo-eviction.ts';
import { inputOf, type Input } from './last-input.ts';
import { notePlace } from './carets.ts';
import { mergedText, replacement, textEdits, type TextEdit } from './text-diff.ts';
import { addSpan, type Anchor, type Span } from './text-ids.ts';
import { idsOf, type TreeNode } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

const MAX_APPENDED = 1_024;
/** The texts, and their versions, that a field may still show (our choice: more than come between two renderings). */
const MAX_STALE = 16;

/** The end of the last edit of a text: its node, the unit before it, and the string when it was last noted. */
interface Caret {
  readonly address: string;
  readonly after: Anchor;
  text?: string;
}

export class Author {
  /** Set when the tree has got more than the store's string, until the store is told to follow. */
  hasMerged = false;
  /** Random. With a count, it gives each typed unit its id. */
  readonly #name: string;
  readonly #hasUnconfirmed: () => boolean;
  readonly #appended = new Set<string>();
  /** By node: the strings that friends' changes have replaced in the store, newest last. */
  readonly #stale = new Map<string, readonly string[]>();
  #typed = 0;
  #caret: Caret | undefined;

  constructor(name: string, hasUnconfirmed: () => boolean) {
    this.#name = name;
    this.#hasUnconfirmed = hasUnconfirmed;
  }

  /**
   * The position of an item that is appended behind `last`. Naming an own item keeps one person's items together. Once
   * friends have that item, the next one belongs behind what they have added since.
   */
  endAfter(last: string): string {
    return this.#appended.has(last) && this.#hasUnconfirmed() ? last : 'end';
  }

  appended(address: string): void {
    keepNewest(this.#appended.add(address), MAX_APPENDED);
  }

  /** The store's string at this node is about to be replaced. */
  replacing({ address }: TreeNode, old: string): void {
    const versions = [...(this.#stale.get(address) ?? []), old].slice(-MAX_STALE);
    this.#stale.delete(address);
    keepNewest(this.#stale.set(address, versions), MAX_STALE);
  }

  /** The steps from a node's string to `given`. A key in a field that lags behind a friend's text keeps that. */
  type(node: TreeNode, given: string): Step[] {
    const [{ address }, old, ids, steps] = [node, node.value as string, idsOf(node).open(), [] as Step[]];
    const input = inputOf(given);
    const isStale =
      input !== undefined && input.before !== old && this.#stale.get(address)?.includes(input.before) === true;
    if (isStale) this.hasMerged = true;
    else this.#stale.delete(address);
    const value = isStale ? mergedText(input.before, given, old) : given;
    const last = this.#caret?.address === address ? ids.offsetAfter(this.#caret.after) : undefined;
    const edits = input?.before === old ? editsOf(input, value) : textEdits(old, value, last);
    let index = 0;
    for (const [at, cut, text] of edits) {
      const [after, spans] = [ids.anchorAt(at), [] as Span[]];
      for (const span of ids.spansOf(at, at + cut).sort(byId)) addSpan(spans, span);
      for (const span of spans) steps.push(['cut', address, ...span]);
      if (text !== '') steps.push(['type', address, this.#name, this.#typed, text, after]);
      this.#typed += text.length;
      this.#caret = { address, after: text === '' ? after : [this.#name, this.#typed - 1], text: given };
      index = at + cut + value.length - old.length;
    }
    if (steps.length > 0)
      notePlace({ caret: this.#caret!, text: given, index: isStale ? input.caret : index, isJump: false });
    return steps;
  }

  /** Puts the caret at the last text among the steps of an undo or a redo. */
  tookBack(steps: readonly Step[]): void {
    const step = steps.findLast(([verb]) => verb === 'type' || verb === 'cut');
    if (step === undefined) return;
    const [, address, name, from, content] = step as [string, string, string, number, string | number];
    this.#caret = { address, after: [name, from + (typeof content === 'string' ? content.length - 1 : 0)] };
  }

  /** The store is about to show this tree. */
  showing(tree: Tree): void {
    const caret = this.#caret;
    const { value: text, ids } = (caret && tree.nodes.get(caret.address)) ?? {};
    if (caret === undefined || ids === undefined || typeof text !== 'string' || text === caret.text) return;
    const [index, isJump] = [ids.open().offsetAfter(caret.after), caret.text === undefined];
    caret.text = text;
    if (index >= 0) notePlace({ caret, text, index, isJump });
  }
}

function editsOf({ before, from, to, caret }: Input, value: string): readonly TextEdit[] {
  const edit = replacement(before, value, from, to);
  return edit === undefined ? textEdits(before, value, caret - (value.length - before.length)) : [edit];
}

function byId(a: Span, b: Span): number {
  return a[0] === b[0] ? a[1] - b[1] : a[0] < b[0] ? -1 : 1;
}
