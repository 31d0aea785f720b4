/** The lines under a row of Changes: each names a removed item or an overwritten text, and brings it back. */
import type { GoneValue } from '../../../extensions/replicas/layer/state-history.ts';
import type { Say } from '../texts.ts';
import { button, element, type Child } from './dom.ts';

/** The lines that show before a tap (our choice). */
const MAX_LINES = 5;

type BringBack = false | ((gone: GoneValue) => unknown);

export function goneLines(say: Say, values: readonly GoneValue[], bringBack: BringBack): readonly HTMLElement[] {
  const linesOf = (some: readonly GoneValue[]): HTMLElement[] => some.map((gone) => goneLine(say, gone, bringBack));
  if (values.length <= MAX_LINES) return linesOf(values);
  const showAll = (): void => {
    const rest = linesOf(values.slice(MAX_LINES));
    more.replaceWith(...rest);
    rest[0]?.querySelector('button')?.focus();
  };
  const more = element('div', { class: 'gone' }, button(say('showAll', { count: values.length }), showAll, 'plain'));
  return [...linesOf(values.slice(0, MAX_LINES)), more];
}

function goneLine(say: Say, gone: GoneValue, bringBack: BringBack): HTMLElement {
  const { text, replacement } = gone;
  const quoted = (value = say('something')): HTMLElement => element('bdi', {}, value);
  const isChanged = replacement !== undefined && replacement.trim() !== '';
  const words = say(isChanged ? 'goneChanged' : 'goneRemoved')
    .split(/(\{\w+\})/)
    .map((part): Child => (part === '{title}' ? quoted(text) : part === '{replacement}' ? quoted(replacement) : part));
  const action = bringBack && button(say('bringBack'), () => bringBack(gone), 'plain');
  if (action) action.setAttribute('aria-description', text ?? say('something'));
  return element('div', { class: 'gone' }, element('span', {}, ...words), action);
}
