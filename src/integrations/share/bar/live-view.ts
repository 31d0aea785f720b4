/** Keeps an open list or sheet in step with the group's people. */
import { fromEvent, takeUntil, takeWhile } from 'rxjs';
import type { Standing } from '../page/page-people.ts';
import { fill, type PanelContext } from './dom.ts';

/**
 * Fills `parent`, which is in the page, and redraws it until something else takes its place. A part that looks the
 * same stays, with its focus and input.
 * @param draw returns `undefined` once its subject is gone, which leads back to the list
 */
export function showLive(
  { sharing, signal, open }: PanelContext,
  parent: Element,
  draw: (standing: Standing) => readonly Node[] | undefined,
): void {
  let drawn: Standing | undefined;
  let shown: readonly Node[] = [];
  const redraw = (): void => {
    if (sharing.standing === undefined || sharing.standing === drawn) return;
    drawn = sharing.standing;
    const parts = draw(drawn);
    if (parts === undefined) return open('people');
    for (const extra of shown.slice(parts.length)) parent.removeChild(extra);
    shown = parts.map((part, at) => {
      const old = shown[at];
      if (old === undefined) return parent.appendChild(part);
      if (old.isEqualNode(part)) return old;
      parent.replaceChild(part, old);
      return part;
    });
  };
  if (signal.aborted) return;
  fill(parent);
  const isShown = (): boolean => (shown[0] ?? parent).isConnected;
  sharing.changes.pipe(takeWhile(isShown), takeUntil(fromEvent(signal, 'abort'))).subscribe(redraw);
  redraw();
}
