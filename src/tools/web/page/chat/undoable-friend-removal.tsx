/** Removes a friend, and offers to undo that for ten seconds. */
import { signal } from '@preact/signals';
import type { VNode } from 'preact';
import { attempt, selectPerson } from '../ui-state.ts';

const UNDO_MS = 10_000;
const removed = signal<{ readonly id: string; readonly name: string } | undefined>(undefined);
let timer: ReturnType<typeof setTimeout> | undefined;

export async function remove(id: string, name: string): Promise<void> {
  if (!(await attempt({ do: 'part', peer: id }))) return;
  selectPerson('');
  removed.value = { id, name };
  clearTimeout(timer);
  timer = setTimeout(() => (removed.value = undefined), UNDO_MS);
}

export function Undo(): VNode | null {
  if (removed.value === undefined) return null;
  const { id, name } = removed.value;
  const back = (): void => {
    removed.value = undefined;
    void attempt({ do: 'meet', peer: id });
  };
  return (
    <p class="undo" role="status">
      {name} is no friend of yours any more.{' '}
      <button class="text" onClick={back}>
        Undo
      </button>
    </p>
  );
}
