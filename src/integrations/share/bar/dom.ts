/** Builds the bar's elements. No text is ever parsed as HTML. */
import type { FreshStart } from '../page/fresh-start.ts';
import type { LinkFollower } from '../page/link-follower.ts';
import type { MemberChanges } from '../page/member-changes.ts';
import type { GoneWatch } from '../page/gone-watch.ts';
import type { Sharing } from '../page/sharing.ts';
import type { SignOut } from '../page/sign-out.ts';
import { textOfError, type Say } from '../texts.ts';

export interface BarContext {
  readonly sharing: Sharing;
  readonly links: LinkFollower;
  readonly gone: GoneWatch;
  readonly afresh: FreshStart;
  readonly members: MemberChanges;
  readonly signOut: SignOut;
  readonly say: Say;
}

export type Child = Node | string | false | undefined;

/** @param attributes functions are listeners, and `false` leaves an attribute out */
export function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Readonly<Record<string, string | boolean | ((event: Event) => unknown)>> = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes))
    if (typeof value === 'function') made.addEventListener(name, value);
    else if (value !== false) made.setAttribute(name, value === true ? '' : value);
  fill(made, ...children);
  return made;
}

export function fill(parent: ParentNode, ...children: readonly Child[]): void {
  parent.replaceChildren(...children.filter((child): child is Node | string => child !== false && child !== undefined));
}

export function button(text: string, click: () => unknown, kind = ''): HTMLButtonElement {
  return element('button', { type: 'button', class: kind, click }, text);
}

export function closeButton(say: Say, click: () => unknown): HTMLButtonElement {
  return element('button', { type: 'button', class: 'close', 'aria-label': say('close'), click }, '×');
}

export function form(submit: () => unknown, ...children: readonly Child[]): HTMLFormElement {
  return element('form', { submit: (event) => (event.preventDefault(), submit()) }, ...children);
}

export function field(label: string, value = ''): readonly [HTMLLabelElement, HTMLInputElement] {
  const input = element('input', { value, required: true, pattern: '.*\\S.*', autocomplete: 'off', dir: 'auto' });
  return [element('label', {}, label, input), input];
}

/** A name that nobody has chosen is the start of a device's id. */
export function nameOf(say: Say, name: string | undefined): string {
  return name === undefined || /^[0-9a-f]{8}$/.test(name) ? say('somebody') : name;
}

export function avatar(id: string, name: string): HTMLElement {
  const made = element('span', { class: 'avatar', 'aria-hidden': 'true', 'data-initial': [...name][0]!.toUpperCase() });
  made.style.setProperty('--hue', String(parseInt(id.slice(0, 4), 16) % 360));
  return made;
}

/** Plain words, and below them the developer's. */
export function problem(say: Say, error: unknown): HTMLElement {
  const details = element(
    'details',
    {},
    element('summary', {}, say('details')),
    String((error as Error)?.message ?? error),
  );
  return element(
    'div',
    { class: 'problem' },
    element('p', { role: 'alert' }, say(textOfError(error, navigator.onLine))),
    details,
  );
}

/** Says how a panel's actions went. It runs one at a time, since a second tap must not make a second person. */
export class Outcome {
  readonly element: HTMLElement = element('div', { class: 'outcome', role: 'status' });
  readonly #say: Say;
  #isBusy = false;

  constructor(say: Say) {
    this.#say = say;
  }

  clear(): void {
    if (!this.#isBusy) fill(this.element);
  }

  /** @param work resolves with the text to show */
  async run(work: () => Promise<string | void>, meanwhile: string = this.#say('loading')): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    fill(this.element, meanwhile);
    fill(
      this.element,
      await work().then(
        (text) => text ?? undefined,
        (error: unknown) => problem(this.#say, error),
      ),
    );
    this.#isBusy = false;
  }
}

export type PanelName =
  'people' | 'invite' | 'changes' | 'afresh' | 'newLinks' | 'own' | 'myLink' | 'signOut' | 'leave' | 'proposals';

export interface PanelContext extends BarContext {
  readonly panel: HTMLElement;
  readonly outcome: Outcome;
  /** Aborts when the panel closes. */
  readonly signal: AbortSignal;
  readonly open: (name: PanelName) => void;
  readonly close: () => void;
}
