/** Lists the recent changes with their authors, and takes them back. */
import { shownGroupOf } from '../../../groups/api/group-internals.ts';
import type { Group, Person } from '../../../groups/group-types.ts';
import type { PastChange } from '../../../wrapper/layer/state-history.ts';
import { PageMemory } from '../page/page-memory.ts';
import type { Say, TextKey } from '../texts.ts';
import { changeRows, type Row } from './change-rows.ts';
import { avatar, button, element, fill, nameOf, type Child, type PanelContext } from './dom.ts';

const MAX_ROWS = 50;
const DAY_MS = 86_400_000;
const TITLED = { added: 'addedItem', removed: 'deletedItem', edited: 'editedItem' } as const;

type Author = Pick<Person, 'id' | 'name' | 'me'>;

export async function changesPanel(context: PanelContext): Promise<void> {
  const { sharing, say, panel, outcome } = context;
  const { app } = sharing.start.handle.page;
  const changes = await app.history();
  const { authors, role } = await sharing.inGroup((group) => ({
    authors: authorsIn(group),
    role: group.people.find(({ me }) => me)?.role,
  }));
  const breaks = new PageMemory<readonly string[]>('sessionStorage', 'reverts', sharing.start.options.name);
  const revert = async (row: Row): Promise<string> => {
    const result = await takeBack(context, row);
    if (result !== 'notReverted')
      breaks.write([...(breaks.value ?? []), ...changes.slice(-1).map(({ id }) => id)].slice(-MAX_ROWS));
    await changesPanel(context);
    // The first row is now the revert, whose button must not take a second Enter.
    panel.tabIndex = -1;
    panel.focus();
    return say(result);
  };
  const mayWrite = app.status.isRemoved !== true && role !== 'reader';
  const rows = changeRows(changes, breaks.value)
    .slice(0, MAX_ROWS)
    .map((row) => changeRow(say, row[0], authors, mayWrite && (() => outcome.run(() => revert(row)))));
  const hint = element('p', { class: 'hint' }, say('noChanges'));
  fill(panel, rows.length === 0 ? hint : element('ul', { class: 'list changes' }, ...rows));
}

/** The members, and then everybody who ever was one. */
function authorsIn(group: Group): readonly Author[] {
  const { members } = shownGroupOf(group).shell;
  const ever = new Set(Array.from(members.members.values(), ({ person }) => person));
  return [...group.people, ...Array.from(ever, (id) => ({ id, name: members.nameOf(id), me: false }))];
}

async function takeBack({ sharing }: PanelContext, row: Row): Promise<TextKey> {
  let result: TextKey = 'reverted';
  const watching = sharing.start.handle.page.app.events$.subscribe(({ reason, count }) => {
    if (reason === 'superseded' && count !== undefined) result = 'partlyReverted';
  });
  try {
    return (await sharing.revert(row.map(({ id }) => id))) ? result : 'notReverted';
  } finally {
    watching.unsubscribe();
  }
}

function changeRow(say: Say, change: PastChange, authors: readonly Author[], revert: false | (() => unknown)): Child {
  const author = authors.find(({ id }) => id === change.by);
  const name = nameOf(say, author?.name);
  const id = `change-${change.id}`;
  const title = element('span', {}, element('bdi', {}, author?.me ? say('you') : name), ' ', ...deedOf(say, change));
  const lines = element('span', { class: 'lines', id }, title, element('small', {}, timeOf(change.at)));
  const action = revert && button(say('revert'), revert);
  if (action) action.setAttribute('aria-describedby', id);
  return element('li', {}, avatar(change.by ?? '0', name), lines, action);
}

function deedOf(say: Say, { item, added, removed }: PastChange): readonly Child[] {
  if (item?.title !== undefined) {
    const [before, after] = say(TITLED[item.action]).split('{title}');
    return [before, element('bdi', {}, item.title), after];
  }
  if (item?.action === 'edited') return [say('edited')];
  const deeds = [
    added > 0 && say(added === 1 ? 'addedOne' : 'added', { count: added }),
    removed > 0 && say(removed === 1 ? 'deletedOne' : 'deleted', { count: removed }),
  ];
  return [deeds.filter(Boolean).join(', ') || say('edited')];
}

function timeOf(atMs: number): string {
  const day = Math.abs(Date.now() - atMs) > DAY_MS / 2 && ({ month: 'short', day: 'numeric' } as const);
  return new Date(atMs).toLocaleString(undefined, { ...day, hour: 'numeric', minute: '2-digit' });
}
