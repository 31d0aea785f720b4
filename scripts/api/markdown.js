// Turns docstrings into Markdown. Until `fromPage`, the target of a link is a path from the root, after a slash.
import { posix } from 'node:path';

/** The folder in docs/extensions for each name with which a paragraph of a docstring can begin. */
export const EXTENSIONS = {
  Outboxes: 'outboxes',
  Items: 'items',
  Stores: 'stores',
  Classes: 'classes',
  Devices: 'devices',
  Groups: 'groups',
  'Shared pages': 'share',
  Integrations: 'integrations',
  'The command': 'command',
};
const NAME = Object.keys(EXTENSIONS).join('|');
const OPENING = new RegExp(`^((?:${NAME})(?:(?:, | and )(?:${NAME}))*): `, 'i');

/**
 * A paragraph that begins like "Groups: " or "Stores and classes: " belongs to the pages of those extensions.
 * @returns their folders, which are none for a paragraph of the core, and the text after that opening
 */
export function ownersOf(paragraph) {
  const [opening = '', names = ''] = OPENING.exec(paragraph) ?? [];
  const folders = Object.keys(EXTENSIONS).filter((name) => names.toLowerCase().includes(name.toLowerCase()));
  return { folders: folders.map((name) => EXTENSIONS[name]), text: paragraph.slice(opening.length) };
}

/**
 * Joins the lines of each paragraph and each item of a list. A docstring links to a page from its own file, or names it
 * by its path from the root.
 * @param file the docstring's file, from the root
 */
export function markdownOf(text, file) {
  return text
    .replace(/(?<![\w/])docs\/([\w/-]+\.md[#\w-]*)/g, '[$1](/docs/$1)')
    .replace(/(?<=\]\()(?![/#]|\w+:)[^)]+/g, (target) => posix.join('/', file, '..', target))
    .split(/(```[^]*?```)/)
    .map((part, at) =>
      at % 2 === 1 ? part.replace(/^```\w*/, '```text') : part.replace(/(?<=\S)\n *(?=[^\s-]|-\S)/g, ' '),
    )
    .join('')
    .trim();
}

/** Makes the links relative to a page. */
export function fromPage(page, text) {
  return text.replace(/(?<=\]\()\/([^)#]+)(?=(#?))/g, (_, target, hash) =>
    target === page && hash !== '' ? '' : posix.relative(posix.dirname(page), target),
  );
}

export const code = (text) => `\`${text}\``;

export const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
