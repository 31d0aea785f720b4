import { useTextField } from 'hearsay/react';
import { memo, useRef, useState, type PointerEvent, type ReactNode } from 'react';
import { flushSync } from 'react-dom';
import { COLUMNS, useBoard, type Card, type Column } from './store.ts';
import { useKeptFocus } from './use-kept-focus.ts';

/** A pointer that moves less than this has tapped. */
const TAP_PX = 8;

export const CardView = memo(function CardView({ card }: { readonly card: Card }): ReactNode {
  const { id, title, note = '', column } = card;
  const { change, remove } = useBoard.getState();
  const next = COLUMNS[(COLUMNS.indexOf(column) + 1) % COLUMNS.length]!;
  const move = (to: Column): void => {
    flushSync(() => change(id, { column: to }));
    document.getElementById(`grip-${id}`)?.focus(); // The card is a new element now.
  };
  const { offset, handlers } = useDrag(move, () => move(next));
  return (
    <article className={offset && 'dragged'} style={{ translate: offset }}>
      <button id={`grip-${id}`} className="grip" aria-label={`Move ${title} to ${next}`} {...handlers}>
        <Icon path="M3 5h12M3 9h12M3 13h12" />
      </button>
      <div className="texts">
        <Text card={id} kind="title" value={title} setValue={(text) => change(id, { title: text })} />
        <Text card={id} kind="note" value={note} setValue={(text) => change(id, { note: text })} />
      </div>
      <button aria-label={`Remove ${title}`} onClick={() => remove(id)}>
        <Icon path="M4 4l10 10M14 4L4 14" />
      </button>
    </article>
  );
});

const LABELS = {
  title: { 'aria-label': 'Title', placeholder: 'Add a title…' },
  note: { 'aria-label': 'Note', placeholder: 'Add a note…' },
};

interface TextProps {
  readonly card: string;
  readonly kind: keyof typeof LABELS;
  readonly value: string;
  readonly setValue: (value: string) => void;
}

/** `useTextField` keeps the caret in its place while a friend types. */
function Text({ card, kind, value, setValue }: TextProps): ReactNode {
  const id = `${kind}-${card}`;
  const field = useTextField(value, setValue);
  useKeptFocus(id);
  return (
    <div className={`grows ${kind}`} data-text={value}>
      <textarea id={id} rows={1} {...LABELS[kind]} {...field} />
    </div>
  );
}

function Icon({ path }: { readonly path: string }): ReactNode {
  return (
    <svg viewBox="0 0 18 18" aria-hidden>
      <path d={path} />
    </svg>
  );
}

/** Pointer events serve the mouse and the finger alike. A tap or a key needs no drag. */
function useDrag(drop: (column: Column) => void, tap: () => void) {
  const from = useRef<{ x: number; y: number; isDrag?: boolean }>(undefined);
  const [offset, setOffset] = useState<string>();
  const handlers = {
    onPointerDown({ currentTarget, pointerId, pageX, pageY }: PointerEvent) {
      currentTarget.setPointerCapture(pointerId);
      from.current = { x: pageX, y: pageY };
    },
    onPointerMove({ currentTarget, pointerId, pageX, pageY }: PointerEvent) {
      if (from.current === undefined || !currentTarget.hasPointerCapture(pointerId)) return;
      const [x, y] = [pageX - from.current.x, pageY - from.current.y];
      if ((from.current.isDrag ||= Math.hypot(x, y) > TAP_PX)) setOffset(`${x}px ${y}px`);
    },
    onPointerUp({ clientX, clientY }: PointerEvent) {
      const lane = document.elementsFromPoint(clientX, clientY).find((one) => one.matches('[data-column]'));
      if (from.current?.isDrag && lane) drop(lane.getAttribute('data-column') as Column);
    },
    onLostPointerCapture: () => setOffset(undefined),
    // A key's click has no `detail`.
    onClick: ({ detail }: { readonly detail: number }) => (detail === 0 || !from.current?.isDrag) && tap(),
  };
  return { offset, handlers };
}
