/** Recognises undo libraries that restore old copies of the state, which in a shared store deletes friends' work. */
import type { AgentEvent } from '../../base/agent.ts';
import { kindOf } from '../../extensions/replicas/layer/values.ts';
import { valueAt, type Data } from './selection.ts';

export function zundoWarnings(store: object): AgentEvent[] {
  const { temporal } = store as { readonly temporal?: { getState?(): unknown } };
  return Array.isArray(valueAt(temporal?.getState?.(), ['pastStates'])) ? [unsafeUndo('zundo')] : [];
}

/** A history counts if it holds a shared field, is one, or is a member of one. */
export function reduxUndoWarnings(state: unknown, paths: readonly (readonly string[])[]): AgentEvent[] {
  const near = paths.flatMap((path) => {
    const value = valueAt(state, path);
    const above = path.map((_, depth) => valueAt(state, path.slice(0, depth)));
    return [...above, value, ...(kindOf(value) === 'object' ? Object.values(value as Data) : [])];
  });
  return near.some(isHistory) ? [unsafeUndo('redux-undo')] : [];
}

function isHistory(value: unknown): boolean {
  const history = Object(value) as Data;
  return Array.isArray(history['past']) && Array.isArray(history['future']) && 'present' in history;
}

function unsafeUndo(library: string): AgentEvent {
  const reason = `${library} restores old copies of the state, which deletes what friends did since, for everybody. Call \`app.undo()\` instead.`;
  return { name: 'unsafe-undo', reason };
}
