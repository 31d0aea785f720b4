/** The bar's style sheet. Sizes are in px, since a page may give `rem` any size. */
export const STYLE = `
:host { all: initial; display: inline-block; max-width: 100%; font-family: var(--hearsay-font, system-ui, sans-serif); }
:host([floating]) { position: fixed; z-index: 2147483647; right: max(12px, env(safe-area-inset-right));
  bottom: max(12px, env(safe-area-inset-bottom)); max-width: calc(100vw - 24px); pointer-events: none; }
:host([hidden]), [hidden] { display: none !important; }
@media print { :host { display: none; } }
* { box-sizing: border-box; }
.bar, dialog { --paper: #fff; --ink: #1d2130; --soft: #565d70; --line: #d5d8e3; --fill: #eff0f6;
  --accent: var(--hearsay-accent, #5346d8); --good: #0d7a48; --warn: #975000; --bad: #bb2525;
  color: var(--ink); color-scheme: light; font-size: 15px; line-height: 1.35; }
@media (prefers-color-scheme: dark) {
  .bar, dialog { --paper: #262a36; --ink: #eceef5; --soft: #b0b7c9; --line: #474d60; --fill: #353a4a;
    --accent: var(--hearsay-accent, #6558e6); --good: #58d69a; --warn: #ffbd66; --bad: #ff9c9c; color-scheme: dark; }
}
p, h2, ul { margin: 0; padding: 0; overflow-wrap: anywhere; }
h2 { font-size: 17px; }
[tabindex]:focus { outline: none; }
button, input { min-height: 44px; border: 1px solid transparent; border-radius: 12px; font: inherit; color: inherit; }
button { flex: none; max-width: 100%; padding: 6px 16px; font-weight: 600; background: var(--fill); cursor: pointer;
  touch-action: manipulation; overflow-wrap: break-word; }
@media (hover: hover) { button:hover { box-shadow: inset 0 0 0 99px #8882; } }
:is(button, input, summary):focus-visible { outline: 2px solid var(--ink); outline-offset: 1px; }
input { width: 100%; padding: 0 12px; border-color: var(--soft); font-size: 16px; font-weight: 400; background: none; }
input[readonly] { border-color: var(--line); color: var(--soft); text-overflow: ellipsis; }
label { display: grid; gap: 4px; font-weight: 600; }
fieldset { min-width: 0; margin: 0; padding: 0; border: 0; }
legend { padding: 0; font-weight: 600; }
fieldset label { display: flex; align-items: center; gap: 10px; min-height: 44px; font-weight: 400; overflow-wrap: anywhere; }
input:is([type=radio], [type=checkbox]) { flex: none; width: 22px; min-height: 22px; margin: 0; accent-color: var(--accent); }
.plain { border-color: var(--line); background: none; }
.main { color: #fff; background: var(--accent); }
.danger { color: #fff; background: #bb2525; }
.unseen { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); }

.bar, .notes { display: flex; flex-direction: column; align-items: flex-end; gap: 8px; max-width: 100%; }
:host(:not([floating])) .bar { flex-direction: column-reverse; }
.notes:has(> :nth-child(2)) { align-items: stretch; gap: 4px; max-height: 30dvh; overflow-y: auto; overscroll-behavior: contain;
  border-block: 1px solid var(--line); border-radius: 16px; box-shadow: 0 4px 18px #0003; pointer-events: auto; }
.notes:has(> :nth-child(2)) > * { flex: none; box-shadow: none; }
.notes:empty { position: absolute; }
.pill, .note, .lone { pointer-events: auto; box-shadow: 0 4px 18px #0003; }
.pill, .note { display: flex; align-items: center; border: 1px solid var(--line); background: var(--paper); }
.pill { gap: 2px; max-width: min(100%, 420px); padding: 3px; border-radius: 26px; }
.pill button, .lone { border-radius: 22px; }
.note { flex-wrap: wrap; gap: 4px; max-width: min(100%, 366px); padding: 8px 4px 8px 14px; border-radius: 16px; }
.note p { flex: 1 1 180px; }
.note .action { width: 100%; padding: 4px 10px 4px 0; }
.note .action button { width: 100%; }
.summary { display: flex; flex: 0 1 auto; align-items: center; gap: 8px; min-width: 0; padding: 4px 12px; text-align: start;
  font-size: 14px; font-weight: 500; line-height: 1.2; background: none; --tone: var(--soft); }
.summary[data-tone=good] { --tone: var(--good); }
.summary[data-tone=warn] { --tone: var(--warn); }
.summary[data-tone=bad] { --tone: var(--bad); color: var(--bad); }
.lines { display: grid; flex: 1; min-width: 0; }
.lines > * { overflow-wrap: anywhere; }
.faces:not(:empty) + .lines .text { overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.summary::after, .person::after { content: ''; flex: none; width: 7px; height: 7px; border: solid var(--soft);
  border-width: 2px 2px 0 0; rotate: 45deg; }
.person { display: flex; flex: 1; align-items: center; gap: 12px; padding: 4px 8px 4px 0; font-weight: 400;
  text-align: start; background: none; }
.detail { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; overflow: hidden; font-size: 12px; color: var(--soft); }
[data-tone=warn] .detail { color: var(--warn); }
.faces { display: flex; flex: none; }
.faces:empty { width: 10px; height: 10px; border-radius: 50%; background: var(--tone); }
.faces .avatar { width: 30px; height: 30px; margin-inline-start: -6px; border: 2px solid var(--paper); font-size: 13px; }
.avatar { display: grid; flex: none; place-items: center; width: 36px; height: 36px; border-radius: 50%;
  font-weight: 700; color: #fff; background: hsl(var(--hue) 55% 30%); }
.avatar::before { content: attr(data-initial); }

dialog { width: 400px; max-width: 100vw; max-height: min(680px, 92dvh); padding: 0; border: 1px solid var(--line);
  border-radius: 20px; background: var(--paper); box-shadow: 0 12px 48px #0005; pointer-events: auto; }
dialog[open] { display: flex; flex-direction: column; }
dialog::backdrop { background: #10121a88; }
@media (max-width: 480px) { dialog { width: 100vw; margin-bottom: 0; border-width: 1px 0 0; border-radius: 20px 20px 0 0; } }
.tabs { display: flex; flex-wrap: wrap; gap: 2px; min-width: 0; }
.head { display: flex; align-items: flex-start; gap: 2px; padding: 8px; border-bottom: 1px solid var(--line); }
.tab, .close { color: var(--soft); background: none; }
.tab { padding: 0 12px; }
.tab[aria-current=true] { color: var(--ink); background: var(--fill); }
.close { width: 44px; margin-inline-start: auto; padding: 0; font-size: 24px; font-weight: 400; }
.body, .prompt { padding: 16px 16px max(16px, env(safe-area-inset-bottom)); overflow-y: auto; overscroll-behavior: contain; }
.panel, form, .confirm, .choices, .prompt { display: grid; grid-template-columns: minmax(0, 1fr); gap: 14px; }
.prompt:not([open]) { display: none; }
.prompt { padding-top: 22px; }
.choices { gap: 8px; }
.list { display: grid; grid-template-columns: minmax(0, 1fr); gap: 6px; list-style: none; }
.list li { display: flex; align-items: center; gap: 12px; min-height: 44px; }
.list span > bdi { font-weight: 600; }
.confirm { flex: 1; padding: 12px; border: 1px solid var(--line); border-radius: 14px; }
.warning { border-color: var(--warn); color: var(--warn); }
.row { display: flex; flex-wrap: wrap; align-items: flex-end; gap: 8px; }
.row > :is(label, p) { flex: 1 1 150px; }
.row > .main { flex: 1 0 auto; }
.row > p { align-self: center; }
small, .hint, details { font-size: 14px; color: var(--soft); }
.is-online { color: var(--good); }
.qr { justify-self: center; width: 272px; max-width: 100%; aspect-ratio: 1; border-radius: 8px; image-rendering: pixelated; }
.outcome:not(:empty) { position: sticky; bottom: 0; width: 100%; margin-top: 12px; padding: 10px 12px; border-radius: 12px;
  background: var(--fill); }
.problem p { font-weight: 600; color: var(--bad); }
details { overflow-wrap: anywhere; }
summary { padding: 6px 0; cursor: pointer; }
.changes .lines > span { white-space: normal; overflow-wrap: anywhere; }
.changes li { flex-wrap: wrap; row-gap: 4px; }
.changes .lines { flex-basis: 100px; }
.gone { display: flex; align-items: center; gap: 12px; width: 100%; margin-inline-start: 17px; padding-inline-start: 29px;
  border-inline-start: 2px solid var(--line); font-size: 14px; }
.gone > span { flex: 1; min-width: 0; overflow-wrap: anywhere; }
.check { display: flex; align-items: center; gap: 10px; min-height: 44px; font-weight: 400; }
.tab[data-has-news]::after { content: ''; display: inline-block; width: 8px; height: 8px; margin-inline-start: 6px;
  border-radius: 50%; background: var(--warn); }
@media (max-width: 360px) { .changes .avatar { display: none; } .gone { margin-inline-start: 0; padding-inline-start: 10px; } }
.words .list { max-height: 25dvh; overflow-y: auto; }
.words .list li { align-items: flex-start; gap: 8px; }
.words blockquote { flex: 1; min-width: 0; margin: 0; padding: 11px 12px; border: 1px solid var(--line); border-radius: 12px;
  white-space: pre-wrap; overflow-wrap: anywhere; -webkit-user-select: all; user-select: all; }
.note .words button { width: auto; }
progress { width: 100%; accent-color: var(--accent); }
`;
