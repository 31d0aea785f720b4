// Makes llms.txt, the summary for coding assistants, from the README, the docs' index and sections of the manual.
// It has no facts of its own.
import { posix } from 'node:path';
import { read } from './declarations.js';

const README = 'README.md';
const INDEX = 'docs/README.md';
/** The sections that the file copies, each without its subsections. */
const COPIED = [
  ['docs/manual/0-how-it-works.md', 'Nodes, friends and apps'],
  ['docs/manual/0-how-it-works.md', 'What you need to learn'],
  ['docs/manual/1-getting-started.md', 'Installing'],
  ['docs/manual/1-getting-started.md', 'Seeing what happens'],
  ['docs/manual/2-handlers.md', 'Mistakes that lose events'],
  ['docs/manual/4-pages.md', 'Rules for a page'],
  ['docs/concepts/guarantees.md', 'The three promises'],
  [README, 'Limits'],
  [README, 'Core and extensions'],
  ['docs/extensions/README.md', 'Choosing what to wrap'],
];
const LINK = /\[([^\]]*)\]\([^)]*\)/g;

/** A page whose links lead from the root. */
function fromRoot(page) {
  return read(page).replace(/(?<=\]\()(?!\w+:)[^)]+/g, (target) =>
    target.startsWith('#') ? page + target : posix.join(page, '..', target),
  );
}

/** The text from a second-level heading to the next. */
function sectionOf(page, title) {
  const section = fromRoot(page)
    .split(/^## /m)
    .find((text) => text.startsWith(`${title}\n`));
  if (section === undefined) throw new Error(`${page} has no section "${title}", which scripts/api/llms.js copies.`);
  return section.slice(title.length).trim();
}

function copyOf([page, title]) {
  const [own] = sectionOf(page, title).split(/^### /m);
  const source = `From [${read(page).split('\n')[0].slice('# '.length)}](${page}):`;
  return `## ${title}\n\n${source}\n\n${own.replace(/^Next: .*/m, '').trim()}`;
}

/** The rows of a section's tables, and before or between them the pages that only its prose names. */
function listOf(title) {
  const items = new Map();
  for (const line of sectionOf(INDEX, title).split('\n')) {
    const [, first, subject] = /^\| (.*?) \| (.*) \|$/.exec(line) ?? [];
    for (const [link] of (first ?? line).matchAll(LINK))
      if (!link.includes('#')) items.set(link, subject === undefined ? `- ${link}` : `- ${link}: ${subject}`);
  }
  return [...items.values()].join('\n');
}

const readme = fromRoot(README);
const [title, summary] = readme.split('\n\n');
const [program] = /^```ts\n[^]*?^```$/m.exec(readme);
const parts = [
  title,
  `> ${summary.replaceAll('**', '')}`,
  '<!-- Generated from the README and the docs. Edit those, and run: npm run api -->',
  program,
  ...COPIED.map(copyOf),
  `## Docs of the core\n\n${listOf('The core')}`,
  `## Docs of the extensions, which are beta\n\n${listOf('Extensions')}`,
  `## Optional\n\n${listOf('Internals')}`,
];

export const files = new Map([['llms.txt', `${parts.join('\n\n')}\n`]]);
