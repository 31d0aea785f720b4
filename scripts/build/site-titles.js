// A plugin of TypeDoc. It gives the site the structure of docs/README.md, names pages by their titles and modules by
// their import paths, gives headings the anchors that they have on GitHub, and lets the search find the manual first.
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Converter, IndexEvent, ReflectionKind } from 'typedoc';

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const INDEX = read('docs/README.md');
const EXTENSIONS_INDEX = read('docs/extensions/README.md');
const PROTOCOL_INDEX = read('docs/protocol/README.md');
const EXTENSIONS_AT = INDEX.indexOf('\n## Extensions');
/** The search multiplies an exact name of the API by ten, which a chapter's title must outweigh. */
const BOOSTS = { manual: 24, guides: 12 };
const HEADINGS_WEIGHT = 5;
/** After TypeDoc has grouped the pages. */
const LAST = -1_000;

const textOf = (page) => page.content.map(({ text }) => text).join('');

export function load(app) {
  const positions = new Map();
  app.converter.on(Converter.EVENT_CREATE_DOCUMENT, (_, page) => {
    const folder = page.name.split('/').at(-2);
    const { position, group, isBeta } = placeOf(page.name, folder);
    page.content = withPlainHeadings(page.content);
    const [, title] = /^# (.*)/.exec(textOf(page));
    page.name = title;
    page.frontmatter.group = group;
    page.relevanceBoost = (BOOSTS[folder] ?? 1) / (isBeta ? 3 : 1);
    positions.set(page, position);
  });

  app.converter.on(Converter.EVENT_CREATE_DECLARATION, (_, module) => {
    if (!module.kindOf(ReflectionKind.Module)) return;
    module.name = module.name === 'index' ? 'hearsay' : `hearsay/${module.name.split('/').at(-1)}`;
  });

  const arrange = ({ project }) => {
    project.readme = withPlainHeadings(project.readme);
    const positionOf = (child) => positions.get(child) ?? Number.MAX_SAFE_INTEGER; // The modules come last.
    for (const { children } of project.groups) children.sort((a, b) => positionOf(a) - positionOf(b));
    project.groups.sort((a, b) => positionOf(a.children[0]) - positionOf(b.children[0]));
  };
  app.converter.on(Converter.EVENT_RESOLVE_END, arrange, LAST);

  app.renderer.on(IndexEvent.PREPARE_INDEX, ({ searchResults, searchFields, searchFieldWeights }) => {
    searchFieldWeights.headings = HEADINGS_WEIGHT;
    searchResults.forEach((page, at) => {
      if (page.isDocument())
        searchFields[at].headings = textOf(page)
          .match(/^##+ .*/gm)
          ?.join(' ');
    });
  });
}

/**
 * @param name the page's path from the root, without `.md`
 * @returns where the index first links to the page, and under which heading
 */
function placeOf(name, folder) {
  if (name === 'docs/README') return { position: 0, group: 'none' };
  if (folder === 'protocol')
    return { position: INDEX.length + PROTOCOL_INDEX.indexOf(`](${posix.basename(name)}.md)`), group: 'Protocol' };
  if (name.startsWith('docs/extensions/')) {
    const at = EXTENSIONS_INDEX.lastIndexOf(`](${posix.relative('docs/extensions', name)}.md)`);
    const heading = folder === 'extensions' ? 'Extensions' : headingAt(EXTENSIONS_INDEX, at);
    return {
      position: EXTENSIONS_AT + Math.max(at, 0) / EXTENSIONS_INDEX.length,
      group: `${heading} (beta)`,
      isBeta: true,
    };
  }
  if (name.startsWith('src/')) return { position: INDEX.length - 1, group: 'Internals' };
  const position = INDEX.indexOf(`](${posix.relative('docs', name)}.md)`);
  return position < 0 ? { position: 1, group: 'none' } : { position, group: headingAt(INDEX, position) };
}

const headingAt = (text, position) => [...text.slice(0, position).matchAll(/^#+ (.*)/gm)].at(-1)[1];

/** TypeDoc leaves inline code out of a heading's anchor. */
function withPlainHeadings(parts) {
  let line = '';
  return parts.map((part) => {
    const isInHeading = part.kind === 'code' && line.startsWith('#');
    line = (line + part.text).split('\n').at(-1);
    return isInHeading ? { kind: 'text', text: part.text.replaceAll('`', '') } : part;
  });
}
