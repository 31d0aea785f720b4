/** Finds the one item that a change is about, for a list of changes. None of this is part of the format. */
import type { ChangedItem } from '../layer/state-history.ts';
import type { Saved } from './inverse.ts';
import { idOfNode, isAlive, type TreeNode } from './tree-node.ts';
import type { Step, Tree } from './tree.ts';

const TITLE_FIELDS = ['title', 'name', 'text', 'label', 'content', 'task', 'todo', 'value', 'description'];
/** In UTF-16 code units. */
const MAX_TITLE_LENGTH = 80;

/** Applies the steps of one change, and notes the items that they touch. */
export class ItemTracker {
  #first: ChangedItem | undefined;
  #hasSeveral = false;

  get item(): ChangedItem | undefined {
    return this.#hasSeveral ? undefined : this.#first;
  }

  step(tree: Tree, step: Step): void {
    const written = tree.writes.length;
    if (step[0] === 'remove') {
      // A tombstone has no title any more.
      const node = tree.nodes.get(step[1]);
      if (node !== undefined && isAlive(node)) this.#touch(node, 'removed');
      return tree.step(step);
    }
    tree.step(step);
    for (const { node, former, lostItem } of tree.writes.slice(written)) {
      if (lostItem) continue;
      if (former?.kids !== undefined) this.#touch(former, 'removed');
      this.#touch(node, step[0] === 'put' && former === undefined ? 'added' : 'edited');
    }
  }

  #touch(node: TreeNode, action: ChangedItem['action']): void {
    if (this.#hasSeveral) return;
    const around = itemAround(node);
    if (around !== undefined) return this.#note(around, around === node ? action : 'edited');
    for (const kid of node.kids ?? []) this.#touch(kid, action);
  }

  #note(node: TreeNode, action: ChangedItem['action']): void {
    const { address } = node;
    const first = this.#first;
    const title = titleOf(node);
    this.#hasSeveral ||= first !== undefined && first.address !== address;
    this.#first = {
      id: String(idOfNode(node) ?? address),
      address,
      action: first?.action === 'added' && action === 'edited' ? 'added' : action,
      ...(title !== undefined && { title: shortened(title) }),
    };
  }
}

/** The innermost object that is an item, or else the innermost member of a list. So a tag belongs to its card. */
function itemAround(node: TreeNode): TreeNode | undefined {
  let member: TreeNode | undefined;
  for (let at = node; at.parent?.parent !== undefined; at = at.parent) {
    const isMember = at.parent.kind === 'list';
    if (at.kind === 'object' && (isMember || idOfNode(at) !== undefined || titleOf(at) !== undefined)) return at;
    if (isMember) member ??= at;
  }
  return member;
}

export function titleOf({ kids, value }: TreeNode | Saved): string | undefined {
  if (kids === undefined) return isTitle(value) ? value : undefined;
  for (const field of TITLE_FIELDS) {
    const text = kids.find(({ key }) => key === field)?.value;
    if (isTitle(text)) return text;
  }
  return undefined;
}

export function isTitle(value: unknown): value is string {
  return typeof value === 'string' && /\S/.test(value);
}

/** Copies by code point: a slice could split a pair, and would keep each version of a long text in memory. */
export function shortened(title: string): string {
  if (title.length <= MAX_TITLE_LENGTH) return title;
  return [...title.slice(0, MAX_TITLE_LENGTH + 1)].slice(0, -1).join('');
}
