/** The dialog behind the bar, with its panels. */
import { afreshPanel, newLinksPanel } from './afresh-panels.ts';
import { changesPanel } from './changes-panel.ts';
import { button, closeButton, element, fill, Outcome, type BarContext, type PanelName } from './dom.ts';
import { invitePanel } from './invite-panel.ts';
import { leavePanel, myLinkPanel, ownPanel, signOutPanel } from './own-sheet.ts';
import { peoplePanel } from './people-panel.ts';
import { proposalsPanel } from './person-sheet.ts';

const PANELS = {
  people: peoplePanel,
  invite: invitePanel,
  changes: changesPanel,
  afresh: afreshPanel,
  newLinks: newLinksPanel,
  own: ownPanel,
  myLink: myLinkPanel,
  signOut: signOutPanel,
  leave: leavePanel,
  proposals: proposalsPanel,
};
const TABS = ['people', 'invite', 'changes'] as const;

export class PanelDialog {
  readonly element: HTMLDialogElement;
  readonly #context: BarContext;
  readonly #body = element('div', { class: 'body' });
  readonly #tabs: ReadonlyMap<PanelName, HTMLButtonElement>;
  /** Ends the open panel's subscriptions. */
  #end: AbortController | undefined;

  constructor(context: BarContext) {
    const { sharing, say } = context;
    this.#context = context;
    this.#tabs = new Map(TABS.map((name) => [name, button(say(name), () => this.open(name), 'tab')]));
    const close = closeButton(say, () => this.element.close());
    let pressed: EventTarget | null = null;
    this.element = element(
      'dialog',
      {
        part: 'dialog',
        'aria-label': say('sharing'),
        // Only the backdrop is the dialog itself. A selection that merely ends there is a click on it, too.
        pointerdown: ({ target }) => (pressed = target),
        click: ({ target }) => target === this.element && pressed === target && this.element.close(),
        close: () => this.element.open || this.#closed(),
      },
      element('div', { class: 'head' }, element('div', { class: 'tabs' }, ...this.#tabs.values()), close),
      this.#body,
    );
    // Another tab may have had the node meanwhile. If it cannot come back, the panel stays as it was.
    const reread = (): unknown => this.element.open && sharing.inGroup(() => undefined).catch(() => undefined);
    addEventListener('focus', reread, { signal: sharing.start.signal });
  }

  open(name: PanelName): void {
    if (this.#end === undefined) this.#context.sharing.busyCount += 1;
    this.#end?.abort();
    this.#end = new AbortController();
    for (const [one, tab] of this.#tabs) tab.setAttribute('aria-current', String(one === name));
    this.#tabs.get('invite')?.toggleAttribute('hidden', this.#context.sharing.standing?.mayInvite === false);
    const hasNews = this.#context.gone.things !== undefined && name !== 'changes';
    this.#tabs.get('changes')?.toggleAttribute('data-has-news', hasNews);
    const [panel, outcome] = [element('div', { class: 'panel' }), new Outcome(this.#context.say)];
    fill(this.#body, panel, outcome.element);
    if (!this.element.open) this.element.showModal();
    this.#tabs.get(name)?.focus();
    const ways = { open: (next: PanelName) => this.open(next), close: () => this.element.close() };
    void outcome.run(() => PANELS[name]({ ...this.#context, ...ways, panel, outcome, signal: this.#end!.signal }));
  }

  #closed(): void {
    if (this.#end === undefined) return;
    this.#end.abort();
    this.#end = undefined;
    fill(this.#body); // A link must not stay in the page.
    this.#context.sharing.busyCount -= 1;
    this.#context.sharing.update();
  }
}
