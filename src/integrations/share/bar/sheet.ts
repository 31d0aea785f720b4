/** The frame of a step within a panel: a heading, its content, and a way back to the list of people. */
import type { Role } from '../../../groups/group-types.ts';
import type { GivenRole } from '../page/page-people.ts';
import type { Say, TextKey } from '../texts.ts';
import { button, element, fill, type Child, type PanelContext } from './dom.ts';

export const ROLE_TEXTS: Readonly<Record<Role, TextKey>> = {
  owner: 'isOwner',
  admin: 'canManage',
  member: 'canEdit',
  reader: 'canRead',
};

export interface Sheet {
  readonly title: string;
  /** A text becomes a paragraph. */
  readonly content?: readonly Child[];
  readonly actions?: readonly Child[];
  readonly back?: TextKey;
}

export function showSheet({ say, panel, outcome, open }: PanelContext, sheet: Sheet): void {
  const { title, content = [], actions = [], back = 'backToList' } = sheet;
  // The focus starts here, so that a stray Enter agrees to nothing.
  const heading = element('h2', { tabindex: '-1' }, title);
  const parts = content.map((part) => (typeof part === 'string' ? element('p', {}, part) : part));
  const leave = button(say(back), () => open('people'), 'plain');
  fill(panel, heading, ...parts, element('div', { class: 'choices' }, ...actions, leave));
  outcome.clear();
  heading.focus();
}

/** A button that explains a change of the members, and makes it at a second tap. @param work shows its result */
export function askFirst(
  context: PanelContext,
  question: { readonly label: string; readonly content: readonly Child[]; readonly yes?: string },
  work: () => Promise<string | void>,
): HTMLButtonElement {
  const { label, content, yes = label } = question;
  const click = (event: Event): void => {
    // This button may appear under the finger, and a double tap is no consent.
    if ((event as UIEvent).detail > 1) return;
    showSheet(context, { title: label, content }); // Nothing can be cancelled from here on.
    void context.outcome.run(work, context.say('notDoneYet'));
  };
  const agree = element('button', { type: 'button', class: 'danger', click }, yes);
  return button(label, () => showSheet(context, { title: label, content, actions: [agree], back: 'cancel' }));
}

/** @returns the radio buttons, and a function that reads the choice */
export function choice<Value extends string>(
  legend: string,
  options: readonly (readonly [value: Value, label: string])[],
  first?: Value,
): readonly [HTMLElement, () => Value | undefined] {
  let chosen = first;
  const rows = options.map(([value, label]) => {
    const change = (): Value => (chosen = value);
    const input = element('input', { type: 'radio', name: 'choice', required: true, checked: value === first, change });
    return element('label', {}, input, element('bdi', {}, label));
  });
  return [element('fieldset', {}, element('legend', {}, legend), ...rows), () => chosen];
}

export function roleChoice(
  say: Say,
  roles: readonly GivenRole[],
  first: GivenRole,
): readonly [HTMLElement, () => GivenRole | undefined] {
  return choice(
    say('rights'),
    roles.map((role) => [role, say(ROLE_TEXTS[role])]),
    first,
  );
}
