/** Draws who is here: their pointers, their list, and the choice of a line's reader. */
import type { Member } from 'hearsay/gossip';
import { element, find } from './elements.ts';
import type { Person } from './room.ts';

const cursors = new Map<string, HTMLElement>();
let drawnNames = '';

export function drawPeople(others: readonly Member<Person>[]): void {
  drawPointers(others);
  // Most changes only move a pointer.
  const names = JSON.stringify(others.map(({ id, value }) => [id, value.name]));
  if (names === drawnNames) return;
  drawnNames = names;
  const items = others.map(({ id, value }) => element('li', '', value.name, id));
  find('.people').replaceChildren(element('li', 'own', 'You'), ...items);
  drawReaders(others);
}

function drawPointers(others: readonly Member<Person>[]): void {
  const gone = new Map(cursors);
  for (const { id, value } of others) {
    if (value.pointer === null) continue;
    const cursor = cursors.get(id) ?? find('.floor').appendChild(element('div', 'cursor', '', id));
    const [x, y] = value.pointer;
    cursors.set(id, cursor);
    gone.delete(id);
    if (cursor.dataset['name'] !== value.name) cursor.dataset['name'] = value.name;
    cursor.style.setProperty('--x', `${x * 100}cqw`);
    cursor.style.setProperty('--y', `${y * 100}cqh`);
    cursor.classList.toggle('low', y > 0.6);
  }
  for (const [id, cursor] of gone) {
    cursor.remove();
    cursors.delete(id);
  }
}

function drawReaders(others: readonly Member<Person>[]): void {
  const select = find<HTMLSelectElement>('select');
  const chosen = select.selectedOptions[0]!;
  const options = [new Option('Everybody', ''), ...others.map(({ id, value }) => new Option(value.name, id))];
  // A reader who has left stays chosen. Otherwise the next private line would go to everybody.
  if (!options.some(({ value }) => value === chosen.value)) options.push(chosen);
  select.replaceChildren(...options);
  select.value = chosen.value;
}
