import type { ReactNode, SubmitEvent } from 'react';
import { COLUMNS, useBoard, type Card, type Column } from './store.ts';

export function Board(): ReactNode {
  return (
    <main>
      {COLUMNS.map((column) => (
        <Lane key={column} column={column} />
      ))}
    </main>
  );
}

function Lane({ column }: { readonly column: Column }): ReactNode {
  const { cards, add, change } = useBoard();
  const own = cards.filter((card) => card.column === column);
  // Not an `action`: React would clear the form later, when the next title is being typed.
  const submit = (event: SubmitEvent<HTMLFormElement>): void => {
    event.preventDefault();
    const title = (new FormData(event.currentTarget).get('title') as string).trim();
    if (title !== '') add(column, title);
    event.currentTarget.reset();
  };
  return (
    <section
      aria-label={column}
      onDragOver={(event) => event.preventDefault()}
      onDrop={(event) => (event.preventDefault(), change(event.dataTransfer.getData('card'), { column }))}
    >
      <h2>
        {column} <small>{own.length}</small>
      </h2>
      {own.map((card) => (
        <Note key={card.id} card={card} />
      ))}
      <form onSubmit={submit}>
        <input name="title" placeholder="+ Add a card" aria-label={`Add a card to ${column}`} autoComplete="off" />
      </form>
    </section>
  );
}

function Note({ card: { id, title, column } }: { readonly card: Card }): ReactNode {
  const { change, remove } = useBoard();
  const next = COLUMNS[(COLUMNS.indexOf(column) + 1) % COLUMNS.length]!;
  return (
    <article draggable onDragStart={(event) => event.dataTransfer.setData('card', id)}>
      <input aria-label="Title" value={title} onChange={({ target }) => change(id, { title: target.value })} />
      <button aria-label={`Move to ${next}`} onClick={() => change(id, { column: next })}>
        ›
      </button>
      <button aria-label="Remove" onClick={() => remove(id)}>
        ×
      </button>
    </article>
  );
}
