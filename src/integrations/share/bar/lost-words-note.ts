/** Shows text of the user's that was not kept, and copies it. */
import type { Say } from '../texts.ts';
import { button, closeButton, element, Outcome, type BarContext, type Child } from './dom.ts';

export function lostWordsNote({ sharing, say }: BarContext): Child {
  const { lostWords } = sharing;
  if (lostWords.texts.length === 0) return undefined;
  const dismiss = (): void => {
    lostWords.dismiss();
    sharing.update();
  };
  const outcome = new Outcome(say);
  const rows = lostWords.texts.map((text) =>
    element('li', {}, element('blockquote', { dir: 'auto' }, text), copyButton(say, text, outcome)),
  );
  const list = element('div', { class: 'action words' }, element('ul', { class: 'list' }, ...rows), outcome.element);
  return element('div', { class: 'note' }, element('p', {}, say('lostWords')), closeButton(say, dismiss), list);
}

/** For a note that quotes the text itself. */
export function copyAction(say: Say, text: string): HTMLElement {
  const outcome = new Outcome(say);
  return element('div', { class: 'action' }, copyButton(say, text, outcome), outcome.element);
}

function copyButton(say: Say, text: string, outcome: Outcome): HTMLElement {
  const copy = async (): Promise<string> => {
    try {
      await navigator.clipboard.writeText(text);
      return say('copied');
    } catch {
      // Plain HTTP has no clipboard, and a browser may refuse it.
      return say('copyTextByHand');
    }
  };
  return button(say('copy'), () => outcome.run(copy));
}
