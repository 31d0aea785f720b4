/** The modal dialog of a link: "Joining…", and its questions. */
import type { Prompt } from '../page/link-follower.ts';
import { button, element, fill, nameOf, problem, type BarContext } from './dom.ts';

export class PromptDialog {
  readonly element: HTMLDialogElement;
  readonly #context: BarContext;
  #prompt: Prompt | undefined;
  #drawn: string | undefined;

  constructor(context: BarContext) {
    this.#context = context;
    this.element = element('dialog', {
      class: 'prompt',
      part: 'dialog',
      'aria-labelledby': 'prompt-title',
      cancel: (event) => (event.preventDefault(), this.#escape()),
      // A second Escape closes any dialog.
      close: () => this.show(this.#prompt),
    });
  }

  show(prompt: Prompt | undefined): void {
    const dialog = this.element;
    this.#prompt = prompt;
    if (prompt === undefined) return dialog.close();
    const key = JSON.stringify([prompt.title, prompt.body, prompt.values, String(prompt.error)]);
    if (!dialog.isConnected || (key === this.#drawn && dialog.matches(':modal'))) return;
    this.#drawn = key;
    const { say } = this.#context;
    const { title, body, warning, values, error, choices } = prompt;
    // The focus starts here, so that a stray Enter agrees to nothing.
    const heading = element('h2', { id: 'prompt-title', tabindex: '-1', autofocus: true }, say(title, values));
    const buttons = choices.map((choice, at) =>
      button(say(choice, values), () => this.#prompt?.choose(choice), at < choices.length - 1 ? 'main' : ''),
    );
    fill(
      dialog,
      heading,
      ['joining', 'loading', 'startingAfresh', 'signingOut'].includes(title) &&
        element('progress', { 'aria-labelledby': 'prompt-title' }),
      body && element('p', {}, say(body, values)),
      warning && element('p', { class: 'confirm' }, say(warning, { name: nameOf(say, values?.['name']) })),
      error !== undefined && problem(say, error),
      buttons.length > 0 && element('div', { class: 'choices' }, ...buttons),
    );
    if (!dialog.matches(':modal')) {
      dialog.close(); // One that has moved to another element is open, but no longer modal.
      dialog.showModal();
    }
    heading.focus();
  }

  #escape(): void {
    const last = this.#prompt?.choices.at(-1);
    if (last !== undefined) this.#prompt!.choose(last);
  }
}
