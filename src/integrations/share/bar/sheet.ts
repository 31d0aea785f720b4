/** The frame of a step within a panel: a heading, its content, and a way back to the list of people. */
import type { Role } from '../../../extensions/groups/group-types.ts';
import type { GivenRole, Standing } from '../page/page-people.ts';
import type { Say, TextKey } from '../texts.ts';
import { button, element, fill, type Child, type PanelContext } from './dom.ts';
import { showLive } from './live-view.ts';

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

/** @param sheet a function follows the group's people, and returns `undefined` once its subject is gone */
export function showSheet(context: PanelContext, sheet: Sheet | ((standing: Standing) => Sheet | undefined)): void {
  const { panel, outcome } = context;
  if (typeof sheet === 'function')
    showLive(context, panel, (standing) => {
      const now = sheet(standing);
      return now && partsOf(context, now);
    });
  else fill(panel, ...partsOf(context, sheet));
  outcome.clear();
  // The focus starts here, so that a stray Enter agrees to nothing.
  panel.querySelector('h2')?.focus();
}

function partsOf({ say, open }: PanelContext, sheet: Sheet): readonly Node[] {
  const { title, content = [], actions = [], back = 'backToList' } = sheet;
  const heading = element('h2', { tabindex: '-1' }, title);
  const parts = content.flatMap((part) => (typeof part === 'string' ? element('p', {}, part) : part || []));
  const leave = button(say(back), () => open('people'), 'plain');
  return [heading, ...parts, element('div', { class: 'choices' }, ...actions, leave)];
}

/** A hint about the group before a fresh start. Others have never heard of such a thing. */
export function earlierHint({ members, say }: PanelContext, key: 'endEarlier' | 'removeEarlier'): Child {
  return members.followsEarlierGroup && element('p', { class: 'hint' }, say(key));
}

interface Question {
  readonly label: string;
  readonly content: readonly Child[] | ((standing: Standing) => readonly Child[] | undefined);
  readonly yes?: string;
}

/** A button that explains a change of the members, and makes it at a second tap. @param work shows its result */
export function askFirst(
  context: PanelContext,
  question: Question,
  work: () => Promise<string | void>,
): HTMLButtonElement {
  const { label, yes = label } = question;
  let content: readonly Child[] | undefined;
  const click = (event: Event): void => {
    // This button may appear under the finger, and a double tap is no consent.
    if ((event as UIEvent).detail > 1) return;
    showSheet(context, { title: label, content: content ?? [] }); // Nothing can be cancelled from here on.
    void context.outcome.run(work, context.say('notDoneYet'));
  };
  const ask = (standing: Standing): Sheet | undefined => {
    const agree = element('button', { type: 'button', class: 'danger', click }, yes);
    content = typeof question.content === 'function' ? question.content(standing) : question.content;
    return content && { title: label, content, actions: [agree], back: 'cancel' };
  };
  return button(label, () => showSheet(context, ask));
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
    const input = element('input', {
      type: 'radio',
      name: 'choice',
      value,
      required: true,
      checked: value === first,
      change,
    });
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
