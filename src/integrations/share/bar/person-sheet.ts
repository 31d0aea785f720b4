/** The sheet of another person: their rights, their link, their removal, and a change of the owner. */
import type { Group } from '../../../groups/group-types.ts';
import { rolesToGive, type PagePerson } from '../page/page-people.ts';
import type { Say } from '../texts.ts';
import { button, element, form, nameOf, type Child, type PanelContext } from './dom.ts';
import { showPersonalLink } from './invite-panel.ts';
import { askFirst, ROLE_TEXTS, roleChoice, showSheet } from './sheet.ts';

export function stateOf(say: Say, { me, role, online, hasJoined }: PagePerson): string {
  const presence = hasJoined ? say(online ? 'isOnline' : 'isAway') : say('notOpened');
  return [role !== 'member' && say(ROLE_TEXTS[role]), !me && presence].filter(Boolean).join(' · ');
}

export function personSheet(context: PanelContext, person: PagePerson): void {
  const { sharing, say } = context;
  const { isRemovable, hasJoined, hasLink, role } = person;
  const name = nameOf(say, person.name);
  showSheet(context, {
    title: name,
    content: [element('p', { class: 'hint' }, stateOf(say, person)), roleForm(context, person)],
    actions: [
      isRemovable && !hasJoined && sharing.standing?.mayInvite && newLink(context, person),
      role === 'owner' && sharing.standing?.me && takeOver(context, say('ownerLost', { name })),
      hasJoined && sharing.standing?.me?.role === 'owner' && handOver(context, person, name),
      isRemovable && hasJoined && hasLink && endLink(context, person, name),
      isRemovable && remove(context, person, name),
    ],
  });
}

export function takeOver(context: PanelContext, label: string): HTMLElement {
  const { say } = context;
  const question = { label, content: [say('takeOverBody')], yes: say('takeOver') };
  return askFirst(context, question, () => change(context, (group) => group.takeOver(), say('tookOver')));
}

/** Asks for the user's consent to a takeover. Rivals stand side by side. */
export async function proposalsPanel(context: PanelContext): Promise<void> {
  const { sharing, say, outcome } = context;
  const { proposals, people } = await sharing.inGroup((group) => ({
    proposals: group.proposals,
    people: group.people,
  }));
  const owner = people.find(({ role }) => role === 'owner');
  const names = proposals.map(({ name }) => nameOf(say, name)).join(', ');
  const actions = proposals.map((proposal) => {
    const name = nameOf(say, proposal.name);
    const follow = (): Promise<void> =>
      change(context, (group) => group.follow(proposal.person), say('newOwner', { name }));
    return button(say('handOver', { name }), () => outcome.run(follow, say('notDoneYet')), 'danger');
  });
  const advice = owner && say(owner.me ? 'proposalToOwner' : 'proposalAdvice', { name: nameOf(say, owner.name) });
  showSheet(context, {
    title: say('proposal', { names }),
    content: [say('proposalBody'), advice],
    actions,
    back: 'notNow',
  });
}

async function change(context: PanelContext, work: (group: Group) => Promise<void>, result: string): Promise<void> {
  await context.members.make(work);
  showSheet(context, { title: context.say('done'), content: [result] });
}

function roleForm(context: PanelContext, person: PagePerson): Child {
  const { sharing, members, say, outcome } = context;
  const { id, role } = person;
  const roles = rolesToGive(sharing.standing?.me, role);
  if (role === 'owner' || roles.length === 0) return undefined;
  const [radios, chosen] = roleChoice(say, roles, role);
  const save = async (): Promise<string> => {
    const next = chosen() ?? role;
    await members.make((group) => group.setRole(id, next));
    personSheet(context, { ...person, role: next });
    return say('saved');
  };
  return form(() => outcome.run(save, say('notDoneYet')), radios, element('button', {}, say('save')));
}

function newLink(context: PanelContext, person: PagePerson): HTMLElement {
  const { members, say } = context;
  const question = { label: say('newLink'), content: [say('newLinkBody', { name: person.name })] };
  return askFirst(context, question, async () => showPersonalLink(context, await members.inviteAgain(person), person));
}

function handOver(context: PanelContext, { id }: PagePerson, name: string): HTMLElement {
  const { say } = context;
  const question = { label: say('handOver', { name }), content: [say('handOverBody', { name })] };
  return askFirst(context, question, () => change(context, (group) => group.handOver(id), say('newOwner', { name })));
}

function endLink(context: PanelContext, person: PagePerson, name: string): HTMLElement {
  const { say } = context;
  const question = { label: say('endLink'), content: [say('endLinkBody', { name })] };
  const end = (group: Group): Promise<void> => group.uninvite({ for: person });
  return askFirst(context, question, () => change(context, end, say('linkEnded', { name })));
}

function remove(context: PanelContext, { id, dependants }: PagePerson, name: string): HTMLElement {
  const { say } = context;
  const names = dependants.map((one) => (one.me ? say('isYou', { name: one.name }) : one.name)).join(', ');
  const label = say('removeName', { name });
  const content = [say('removeBody', { name }), names !== '' && say('removeLinks', { name, names })];
  const end = (group: Group): Promise<void> => group.remove(id, { unfriend: true });
  const ask = askFirst(context, { label, content }, () => change(context, end, say('wasRemoved', { name })));
  ask.textContent = say('remove');
  ask.setAttribute('aria-label', label);
  return ask;
}
