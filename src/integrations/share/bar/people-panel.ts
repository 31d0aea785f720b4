/** Lists and removes people, changes the user's name, and leads to other devices and groups. */
import { shownGroupOf } from '../../../groups/api/group-internals.ts';
import type { Person } from '../../../groups/group-types.ts';
import type { HearsayNode } from '../../../node/hearsay-node.ts';
import { avatar, button, element, field, fill, form, nameOf, type PanelContext } from './dom.ts';
import { showLink } from './invite-panel.ts';
import { offersFreshStart } from './status-notes.ts';

export async function peoplePanel(context: PanelContext): Promise<void> {
  const { sharing, panel, signal, say, open } = context;
  const { app } = sharing.start.handle.page;
  let removable = new Set<Person>();
  const read = (): Promise<readonly Person[]> =>
    sharing.inGroup((group) => {
      const { members } = shownGroupOf(group).shell;
      removable = new Set(
        group.people.filter(({ me, devices }) => !me && devices.every((one) => members.mayRemove(one))),
      );
      return group.people;
    });
  const [people, others] = await Promise.all([read(), sharing.tab.use((node) => otherGroups(context, node))]);
  const list = element('ul', { class: 'list' });
  const draw = (now: readonly Person[]): void => {
    const sorted = now.toSorted((a, b) => Number(b.me) - Number(a.me) || a.name.localeCompare(b.name));
    fill(list, ...sorted.map((person) => personRow(context, person, removable.has(person), redraw)));
  };
  const redraw = async (): Promise<void> => draw(await read());
  draw(people);
  let online = JSON.stringify(app.status.online);
  const following = app.status$.subscribe((status) => {
    // Reading moves the node, and two tabs must not pull it back and forth.
    if (online === JSON.stringify(status.online) || !document.hasFocus() || list.querySelector('.confirm')) return;
    online = JSON.stringify(status.online);
    redraw().catch(() => undefined); // The list stays as it was.
  });
  if (signal.aborted) following.unsubscribe();
  signal.addEventListener('abort', () => following.unsubscribe());
  const me = people.find((person) => person.me);
  const afresh = offersFreshStart(app.status) && button(say('startAfresh'), () => open('afresh'));
  const newLinks = context.afresh.hasLinksToSend && button(say('newLinks'), () => open('newLinks'));
  fill(
    panel,
    list,
    newLinks,
    afresh,
    ...(me ? [nameForm(context, me, redraw), myLink(context, me)] : []),
    ...others,
    pasteForm(context),
  );
}

function personRow(
  context: PanelContext,
  person: Person,
  isRemovable: boolean,
  redraw: () => Promise<void>,
): HTMLElement {
  const { sharing, say, outcome, panel } = context;
  const name = nameOf(say, person.name);
  const row = element('li');
  const remove = async (): Promise<void> => {
    await sharing.inGroup((group) => group.remove(person.id, { unfriend: true }));
    await redraw();
    panel.querySelector('button')?.focus();
  };
  const revoke = async (): Promise<string> => {
    await sharing.inGroup((group) => group.uninvite({ for: person }));
    await redraw();
    panel.querySelector('button')?.focus();
    return say('linkEnded', { name });
  };
  const confirm = (): void => {
    const cancel = button(say('cancel'), () => (draw(), ask.focus()));
    const actions = element(
      'div',
      { class: 'row' },
      button(say('removeName', { name }), () => outcome.run(remove), 'danger'),
      person.hasLink && button(say('endLink'), () => outcome.run(revoke)),
      cancel,
    );
    fill(
      row,
      element('div', { class: 'confirm' }, element('p', { role: 'alert' }, say('removeBody', { name })), actions),
    );
    cancel.focus();
  };
  const ask = button(say('remove'), confirm);
  ask.setAttribute('aria-label', say('removeName', { name }));
  const draw = (): void => {
    const title = element('bdi', {}, person.me ? say('isYou', { name }) : name);
    const state =
      !person.me &&
      element('small', { class: person.online ? 'is-online' : '' }, say(person.online ? 'isOnline' : 'isAway'));
    fill(row, avatar(person.id, name), element('span', { class: 'lines' }, title, state), isRemovable && ask);
  };
  draw();
  return row;
}

function nameForm({ sharing, say, outcome }: PanelContext, me: Person, redraw: () => Promise<void>): HTMLElement {
  const [label, input] = field(say('yourName'), sharing.isNamed ? me.name : '');
  const rename = async (): Promise<string> => {
    await sharing.inGroup((_, node) => node.rename(input.value.trim()));
    await redraw();
    return say('saved');
  };
  return form(() => outcome.run(rename), element('div', { class: 'row' }, label, element('button', {}, say('save'))));
}

function myLink(context: PanelContext, me: Person): HTMLElement {
  const { sharing, say, outcome } = context;
  const body = say(sharing.start.options.invites === 'once' ? 'onceLinkBody' : 'myLinkBody');
  const make = async (): Promise<void> => showLink(context, await sharing.invite(me), say('myLink'), body);
  const action = button(say('myLink'), () => outcome.run(make, say('makingLink')));
  const revoke = async (): Promise<string> => {
    await sharing.inGroup((group) => group.uninvite({ for: me }));
    action.focus();
    off.remove();
    return say('linksEnded');
  };
  const off = button(say('endLinks'), () => outcome.run(revoke));
  const row = element('div', { class: 'row' }, element('p', { class: 'hint' }, say('myLinkHint')), action);
  return element('div', { class: 'choices' }, row, me.hasLink && off);
}

/** An installed app has no address bar, and on an iPhone a storage of its own. */
function pasteForm({ sharing: { start }, say }: PanelContext): HTMLElement {
  const [label, input] = field(say('pasteLink'));
  const follow = (): void => (start.link.write(input.value.trim()), start.onLink?.());
  return form(follow, element('div', { class: 'row' }, label, element('button', {}, say('open'))));
}

async function otherGroups({ sharing, links, say }: PanelContext, node: HearsayNode): Promise<HTMLElement[]> {
  const { name } = sharing.start.options;
  const names = node.groups.filter((one) => one !== sharing.group && [one, one.replace(/-\d+$/, '')].includes(name));
  const rows = names.map(async (one) => {
    const group = await node.group(one);
    const moved = shownGroupOf(group).movers.length > 0 && element('small', {}, say('groupMoved'));
    const others = group.people.filter(({ me }) => !me).map((person) => nameOf(say, person.name));
    const title = others.length === 0 ? say('groupAlone') : say('groupWith', { names: others.join(', ') });
    const action = button(say('switchGroup'), () => links.switchTo(one));
    action.setAttribute('aria-label', `${say('switchGroup')}: ${title}`);
    return element('li', {}, element('span', { class: 'lines' }, title, moved), action);
  });
  if (rows.length === 0) return [];
  return [element('h2', {}, say('otherGroups')), element('ul', { class: 'list' }, ...(await Promise.all(rows)))];
}
