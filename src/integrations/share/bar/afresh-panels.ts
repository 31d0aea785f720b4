/** The two steps of a fresh start: the question, and the list of people who need a new link. */
import type { Invitee } from '../page/fresh-start.ts';
import type { TextKey } from '../texts.ts';
import { avatar, button, element, fill, nameOf, type PanelContext } from './dom.ts';
import { showLink } from './invite-panel.ts';

export async function afreshPanel({ sharing, afresh, say, panel, close, signal }: PanelContext): Promise<void> {
  const { app } = sharing.start.handle.page;
  await app.ready;
  const owner = await sharing.inGroup(({ people }) => people.find(({ role }) => role === 'owner'));
  if (signal.aborted) return;
  const { movedBy } = app.status;
  const warning = (key: TextKey, name: string): HTMLElement =>
    element('p', { class: 'confirm warning' }, say(key, { name: nameOf(say, name) }));
  const mayLack = element('p', { class: 'confirm' }, say('afreshMayLack'));
  const following = app.status$.subscribe(({ isCaughtUp, isKeeperFull }) => {
    mayLack.hidden = isCaughtUp && !isKeeperFull;
  });
  signal.addEventListener('abort', () => following.unsubscribe());
  const heading = element('h2', { tabindex: '-1' }, say('afreshTitle'));
  const start = button(say('startAfresh'), () => afresh.startInBar(), 'main');
  fill(
    panel,
    heading,
    element('p', {}, say('afreshBody')),
    movedBy && warning(movedBy.me ? 'afreshAgainByYou' : 'afreshAgain', movedBy.name),
    owner?.me !== true && warning(owner === undefined ? 'afreshFirstOwner' : 'afreshOwner', owner?.name ?? ''),
    mayLack,
    element('div', { class: 'choices' }, start, button(say('notNow'), close)),
  );
  heading.focus();
}

export async function newLinksPanel(context: PanelContext): Promise<void> {
  const { afresh, say, panel, outcome, close } = context;
  const rows = (await afresh.invitees()).map((invitee) => inviteeRow(context, invitee));
  const heading = element('h2', { tabindex: '-1' }, say('newLinks'));
  fill(
    panel,
    heading,
    element('p', { class: 'hint' }, say('newLinksBody')),
    element('ul', { class: 'list' }, ...rows),
    button(say('linksSent'), () => outcome.run(() => afresh.finish().then(close))),
  );
  heading.focus();
}

function inviteeRow(context: PanelContext, invitee: Invitee): HTMLElement {
  const { sharing, afresh, say, panel, outcome, open } = context;
  const name = nameOf(say, invitee.name);
  const title = invitee.me ? say('myLink') : say('linkFor', { name });
  const personalBody = invitee.me ? 'myLinkBody' : 'personalLinkBody';
  const body = say(sharing.start.options.invites === 'once' ? 'onceLinkBody' : personalBody, { name });
  const show = async (): Promise<void> => {
    showLink(context, await afresh.linkFor(invitee), title, body);
    panel.append(button(say('backToList'), () => open('newLinks')));
  };
  const label = say(invitee.hasNewLink ? 'showLink' : 'makeLink');
  const action = button(
    label,
    () => outcome.run(show, say('makingLink')),
    invitee.hasNewLink || invitee.isListed ? '' : 'main',
  );
  action.setAttribute('aria-label', `${label}: ${name}`);
  const who = element('bdi', {}, invitee.me ? say('isYou', { name }) : name);
  const state = invitee.isListed && element('small', {}, say('isInvited'));
  return element('li', {}, avatar(invitee.id, name), element('span', { class: 'lines' }, who, state), action);
}
