/**
 * Recognises a change that a store copies from another tab by itself. Under `tabNode` that change also arrives through
 * the log, so as an edit it would count twice, and go back and forth without end. Any other change that the app makes
 * when it hears from a tab is an edit.
 */
import { hasOtherTabs, TABS_CHANNEL } from '../../../base/platform/other-tabs.ts';
import { kindOf, membersOf } from '../layer/values.ts';
import { isGone, lineOf, type TreeNode } from './tree-node.ts';
import type { Tree } from './tree.ts';

/** What the app has heard from another tab. */
export interface TabMessage {
  /** Its JSON, or the stored text. */
  readonly text: string;
  /** Whether it explains any change: the tab has removed its stored copy, or has sent the very action that ran here. */
  readonly isCause: boolean;
}

interface TabEvent {
  readonly type?: string;
  readonly target?: unknown;
  readonly isTrusted?: boolean;
  readonly newValue?: string | null;
  readonly data?: unknown;
}

/**
 * The `storage` event or the message of the app's own channel that the running code, or its microtask, handles.
 * @param action the type of the store's latest action
 */
export function currentTabMessage(action: string | undefined): TabMessage | undefined {
  // Without another tab, nothing else brings such a change.
  if (!hasOtherTabs()) return undefined;
  const { event } = globalThis as { readonly event?: TabEvent };
  const isBroadcast = event?.target instanceof BroadcastChannel && !event.target.name.startsWith(TABS_CHANNEL);
  // An event that a script dispatches, as `storageState` does, comes from no other tab.
  if (!isBroadcast && (event?.type !== 'storage' || event.isTrusted === false)) return undefined;
  const text = unescaped(jsonOf(isBroadcast ? event.data : event.newValue));
  const isReplayed = action !== undefined && text.includes(`"type":${unescaped(JSON.stringify(action))}`);
  return { text, isCause: isReplayed || event.newValue === null };
}

/**
 * Whether a list or a field that the tree's latest steps have changed stands whole in a message.
 * @param data the store's, with their local fields
 */
export function isEchoOf({ text, isCause }: TabMessage, { writes }: Tree, data: unknown): boolean {
  const isInText = (place: TreeNode): boolean => {
    const value = lineOf(place).slice(1).reduce(memberOf, data);
    const json = unescaped(jsonOf(value));
    // A number or an empty list says little without its name.
    const part = membersOf(value).length > 0 ? json : `"${place.key}":${json}`;
    return text.includes(part) || (typeof value !== 'string' && [json, `"${json}"`].includes(text));
  };
  return isCause || [...new Set(writes.map(({ node }) => placeOf(node)))].some(isInText);
}

/** The outermost list around a node, or else the field that has changed. */
function placeOf(node: TreeNode): TreeNode {
  return lineOf(node).find(({ kind }) => kind === 'list') ?? (isGone(node) ? (node.parent ?? node) : node);
}

function memberOf(branch: unknown, { key }: TreeNode): unknown {
  return kindOf(branch) === 'map' ? (branch as Map<unknown, unknown>).get(key) : Object(branch)[key];
}

function jsonOf(value: unknown): string {
  const plain = (_: string, one: unknown): unknown => (/^(map|set)$/.test(kindOf(one)) ? membersOf(one) : one);
  try {
    return JSON.stringify(value, plain) ?? '';
  } catch {
    return ''; // A cycle or a BigInt, which no shared store has.
  }
}

/** A store may keep JSON inside JSON, at any depth. */
function unescaped(json: string): string {
  return json.replaceAll('\\', '');
}
