/** The chat's lines, which outlast a reload. Every tab gets each line, so all tabs save the same ones. */
import { element, find } from './elements.ts';
import type { Aside, Line } from './room.ts';

export interface Entry extends Line, Partial<Pick<Aside, 'to' | 'toName'>> {
  /** Missing in an own line. */
  readonly by?: string;
  state?: 'waiting' | 'sent' | 'lost';
}

const MAX_LINES = 200;

export function openLog(key: string) {
  const list = find('.lines');
  const entries = JSON.parse(localStorage.getItem(key) ?? '[]') as Entry[];
  let isAtEnd = true;

  function refresh(): void {
    entries.forEach(({ by, name, to, state = '' }, index) => {
      const [item, last] = [list.children[index] as HTMLElement, entries[index - 1]];
      item.classList.toggle('continued', last?.name === name && last.by === by && last.to === to);
      item.dataset['state'] = state;
    });
    if (isAtEnd) list.scrollTop = list.scrollHeight;
  }

  function save(): void {
    refresh();
    localStorage.setItem(key, JSON.stringify(entries));
  }

  /** A line can come twice: after a reload, or also as an answer. */
  function add(entry: Entry, index = entries.length): void {
    if (entries.some(({ id, by }) => id === entry.id && by === entry.by)) return;
    entries.splice(index, 0, entry);
    list.insertBefore(itemOf(entry), list.children[index] ?? null);
    if (entries.length > MAX_LINES) {
      entries.shift();
      list.firstChild?.remove();
    }
    isAtEnd ||= entry.by === undefined;
    save();
  }

  function mark(some: readonly Entry[], state: 'sent' | 'lost'): void {
    for (const entry of some) entry.state = state;
    save();
  }

  list.append(...entries.map(itemOf));
  list.onscroll = () => (isAtEnd = list.scrollHeight - list.scrollTop - list.clientHeight < 8);
  // A phone's keyboard shrinks the list.
  new ResizeObserver(refresh).observe(list);
  return { entries: entries as readonly Entry[], add, mark };
}

function itemOf({ by, name, text, at, toName }: Entry): HTMLElement {
  const item = element('li', by === undefined ? 'own' : '', '', by);
  const time = new Date(at).toLocaleTimeString([], { hour: 'numeric', minute: '2-digit' });
  item.append(element('b', '', by === undefined ? 'You' : name));
  if (toName !== undefined) item.append(element('i', '', `only to ${by === undefined ? toName : 'you'}`));
  item.append(element('time', '', time), element('p', '', text));
  return item;
}
