/** Makes a link, and offers the ways to send it. */
import type { Person } from '../../../extensions/groups/group-types.ts';
import { peopleOf, rolesToGive } from '../page/page-people.ts';
import { button, element, field, fill, form, type PanelContext } from './dom.ts';
import { roleChoice } from './sheet.ts';

/** The blank border that scanners need, in modules. */
const QUIET_ZONE = 4;

export async function invitePanel(context: PanelContext): Promise<void> {
  const { sharing, members, say, panel, outcome } = context;
  if (!sharing.isReady) await sharing.start.handle.page.app.saved();
  await sharing.inGroup(() => undefined);
  const isPersonal = sharing.start.options.invites !== 'once';
  const [[ownLabel, own], [theirLabel, their]] = [field(say('yourName')), field(say('inviteName'))];
  const roles = isPersonal ? rolesToGive(sharing.standing?.me) : [];
  const [radios, chosen] = roleChoice(say, roles, 'member');
  let warned: string | undefined;
  const make = async (): Promise<string | void> => {
    if (!sharing.isNamed) await sharing.inGroup((_, node) => node.rename(own.value.trim()));
    if (!isPersonal)
      return showLink(context, await sharing.invite(), say('link'), `${say('onceLinkBody')} ${say('inviteHistory')}`);
    const name = their.value.trim();
    const role = chosen() ?? 'member';
    const namesakes = (await sharing.inGroup(peopleOf)).filter((one) => one.name === name);
    const invited = namesakes.find(({ hasJoined, isRemovable }) => !hasJoined && isRemovable);
    if (namesakes.length > 0 && warned !== name) {
      warned = name;
      return say(invited ? 'nameInvited' : 'nameTaken', { name });
    }
    const link = await (invited ? members.inviteAgain({ ...invited, role }) : sharing.invite(name, role));
    showPersonalLink(context, link, { name, role });
  };
  const submit = element('button', { class: 'main' }, say('makeLink'));
  const hint = element('p', { class: 'hint' }, say('inviteHistory'));
  radios.addEventListener('change', () => fill(hint, say(chosen() === 'reader' ? 'readerHistory' : 'inviteHistory')));
  const fields = [!sharing.isNamed && ownLabel, isPersonal && theirLabel, roles.length > 0 && radios];
  fill(
    panel,
    form(() => outcome.run(make, say('makingLink')), ...fields, hint, submit),
  );
  (panel.querySelector('input') ?? submit).focus();
}

export function showPersonalLink(
  context: PanelContext,
  url: string,
  { name, role }: Pick<Person, 'name' | 'role'>,
): void {
  const { say } = context;
  const rights = say(role === 'reader' ? 'readerHistory' : 'inviteHistory');
  showLink(context, url, say('linkFor', { name }), `${say('personalLinkBody', { name })} ${rights}`);
}

export function showLink({ say, panel, outcome }: PanelContext, url: string, title: string, body: string): void {
  const text: HTMLInputElement = element('input', {
    readonly: true,
    value: url,
    'aria-label': title,
    focus: () => text.select(),
  });
  const write = async (): Promise<string> => (await navigator.clipboard.writeText(url), say('copied'));
  // Plain HTTP has no clipboard, and a browser may refuse it.
  const copy = (): Promise<void> => outcome.run(() => write().catch(() => (text.focus(), say('copyByHand'))));
  const send = (): Promise<void> =>
    navigator.share({ url }).catch((error: Error) => (error.name === 'AbortError' ? undefined : copy()));
  const heading = element('h2', { tabindex: '-1' }, title);
  const code = element('canvas', { class: 'qr', role: 'img', 'aria-label': say('qrCode') });
  const actions = element(
    'div',
    { class: 'row' },
    button(say('copy'), copy, 'main'),
    'share' in navigator && button(say('share'), send, 'main'),
  );
  fill(panel, heading, element('p', { class: 'hint' }, body), code, text, actions);
  heading.focus();
  drawCode(code, url).catch(() => code.remove()); // The link itself serves, too.
}

/** Dark on white also in dark mode, as scanners expect. */
async function drawCode(canvas: HTMLCanvasElement, url: string): Promise<void> {
  const { generate } = await import('lean-qr');
  generate(url).toCanvas(canvas, { on: [0, 0, 0, 255], off: [255, 255, 255, 255], pad: QUIET_ZONE });
}
