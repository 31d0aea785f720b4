/** Runs `hearsay up --web` as users do, and looks at its page with the eyes of one. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from '@jest/globals';
import { builtFile, spawnModule, type Running } from '../../support/child.ts';
import type { Tab } from '../../browser/chromium.ts';

/** In the pages. */
interface Element {
  readonly textContent: string;
  readonly value: string;
  focus(): void;
  click(): void;
}
declare const document: {
  readonly activeElement: Element;
  querySelector(name: string): Element;
  querySelectorAll(name: string): Iterable<Element>;
};
declare const axe: {
  run(options: object): Promise<{
    readonly violations: readonly {
      readonly id: string;
      readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
    }[];
  }>;
};

/** Only a failing test waits so long. Much less than Jest, to say what the page shows instead. */
const PATIENCE_MS = 120_000;
const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

export interface Shown extends Running {
  readonly url: string;
}

/** Where the page's files have to be for the processes. Call it before the first of them. */
export async function buildPages(): Promise<void> {
  await promisify(execFile)(process.execPath, ['scripts/build/page.js', builtFile('src/web/page')], {
    cwd: fileURLToPath(new URL('../../..', import.meta.url)),
  });
}

/** @param args `--dir` and others */
export async function upWithPage(name: string, ...args: string[]): Promise<Shown> {
  return opened(
    spawnModule('src/tools/cli/bin.js', ['up', '--web', '0', '--host-alias', 'localhost', '--name', name, ...args]),
  );
}

/** Waits until a process says where its page is. */
export async function opened(running: Running): Promise<Shown> {
  const line = await running.line((text) => text.startsWith('Open '));
  return Object.assign(running, { url: line.slice('Open '.length) });
}

/** Waits until an element has this text in it. @returns all of its text */
export function sees(tab: Tab, selector: string, text = ''): Promise<string> {
  return tab.run(
    async (name, part, patienceMs) => {
      for (const start = Date.now(); ; await new Promise((resolve) => setTimeout(resolve, 20))) {
        const all = [...document.querySelectorAll(name)].map(({ textContent }) => textContent);
        const found = all.find((one) => one.includes(part));
        if (found !== undefined) return found;
        if (Date.now() - start > patienceMs)
          throw new Error(`There is no ${name} with "${part}", only: ${all.join(' | ')}`);
      }
    },
    selector,
    text,
    PATIENCE_MS,
  );
}

export async function clicks(tab: Tab, button: string): Promise<void> {
  await sees(tab, 'button', button);
  await tab.run(
    (text) => [...document.querySelectorAll('button')].find(({ textContent }) => textContent.trim() === text)!.click(),
    button,
  );
}

/** Types a text into a field, and presses Enter. */
export async function types(tab: Tab, field: string, text: string): Promise<void> {
  await sees(tab, field);
  await focuses(tab, field);
  await tab.write(text);
  await tab.press('Enter');
}

/** A dialog that is about to close keeps the keyboard. */
export function focuses(tab: Tab, field: string): Promise<void> {
  return tab.run(
    async (name, patienceMs) => {
      for (const start = Date.now(); ; await new Promise((resolve) => setTimeout(resolve, 20))) {
        const element = document.querySelector(name);
        element.focus();
        if (document.activeElement === element) return;
        if (Date.now() - start > patienceMs) throw new Error(`${name} gets no focus.`);
      }
    },
    field,
    PATIENCE_MS,
  );
}

/** Says something, and keeps it on the page: others talk, too. */
export async function says(tab: Tab, text: string): Promise<void> {
  await types(tab, '#say', text);
  // The line is empty once the node has the message, and the page may show that sooner.
  await tab.run(async () => {
    while (document.querySelector('#say').value !== '') await new Promise((resolve) => setTimeout(resolve, 20));
  });
  await sees(tab, '.timeline button', text);
  await tab.run(
    (said) =>
      [...document.querySelectorAll('.timeline button')].find(({ textContent }) => textContent.includes(said))!.click(),
    text,
  );
}

export async function openInvites(tab: Tab): Promise<void> {
  await clicks(tab, 'Invite a friend');
  await sees(tab, 'dialog[open] .invite');
}

export async function invite(tab: Tab): Promise<string> {
  await openInvites(tab);
  return invitation(tab);
}

/** The link in the open dialog. */
export async function invitation(tab: Tab): Promise<string> {
  await sees(tab, '.invite');
  return tab.run(() => document.querySelector('.invite input').value);
}

/** Whether everybody can use the page as it is now, as far as a program can tell. */
export async function expectAccessible(tab: Tab): Promise<void> {
  if (!(await tab.run(() => 'axe' in globalThis))) await tab.load(AXE);
  const found = await tab.run(async () => {
    const { violations } = await axe.run({
      runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'],
    });
    return violations.flatMap(({ id, nodes }) =>
      nodes.map(({ html, failureSummary }) => `${id}: ${html.slice(0, 200)} ${failureSummary}`),
    );
  });
  expect(found).toEqual([]);
}
