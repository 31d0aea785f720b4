/** Refuses undo libraries that restore old copies of the state, which in a shared store deletes friends' work. */
import { HearsayError } from '../../base/errors.ts';
import { kindOf } from '../../extensions/replicas/layer/values.ts';
import { valueAt, type Data } from './selection.ts';

export function expectNoZundo(store: object): void {
  const { temporal } = store as { readonly temporal?: { getState?(): unknown } };
  const history = Object(temporal?.getState?.()) as Data;
  if (Array.isArray(history['pastStates']) && history['isTracking'] !== false)
    throw unsafeUndo('zundo', 'Call `store.temporal.getState().pause()` first');
}

/** A history counts if it holds a shared field, is one, or is a member of one. */
export function expectNoReduxUndo(state: unknown, paths: readonly (readonly string[])[]): void {
  const near = paths.flatMap((path) => {
    const value = valueAt(state, path);
    const above = path.map((_, depth) => valueAt(state, path.slice(0, depth)));
    return [...above, value, ...(kindOf(value) === 'object' ? Object.values(value as Data) : [])];
  });
  if (near.some(isHistory)) throw unsafeUndo('redux-undo', 'Take `undoable` off the shared reducer');
}

function isHistory(value: unknown): boolean {
  const history = Object(value) as Data;
  return Array.isArray(history['past']) && Array.isArray(history['future']) && 'present' in history;
}

function unsafeUndo(library: string, remedy: string): HearsayError {
  const message = `${library} restores old copies of the state, which deletes what friends did since. ${remedy}, and call \`app.undo()\` instead. The recipe is in docs/extensions/stores/README.md#${library}.`;
  return new HearsayError('HEARSAY_BAD_CONFIG', { field: 'store', message, value: library });
}
