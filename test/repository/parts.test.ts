/** Keeps the pages, exports and options in step with the parts that the README and the extensions' index name. */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { parsePage, readPages, spansIn, type Page } from '../support/markdown.ts';
import { CORE, opensAsBeta, partOfExport, partOfPath, PARTS } from '../support/parts.ts';
import { publicExports } from '../support/public-api.ts';
import { ROOT } from '../support/sources.ts';

const pages = readPages();
const pageAt = (path: string): Page => pages.find((page) => page.path === path)!;
const targetsIn = (text: string, from: string): string[] =>
  [...text.matchAll(/\]\(([^)#]+)/g)].map(([, target = '']) => posix.join(from, '..', target));

/** The text below a heading, up to the next one that is not below it. */
function textUnder({ prose, headings }: Page, title: string): string {
  const { line, level } = headings.find((heading) => heading.title === title)!;
  const next = headings.find((other) => other.line > line && other.level <= level);
  return prose
    .split('\n')
    .slice(line, next && next.line - 1)
    .join('\n');
}

function rowsUnder({ headings, tables }: Page, title: string) {
  const section = headings.find((heading) => heading.title === title)!;
  return tables.find(({ line }) => line > section.line)!.rows.slice(2);
}
const linkTextsIn = (cell: string): string[] => [...cell.matchAll(/\[(.*?)\]\(/g)].map(([, text = '']) => text);

const readme = pageAt('README.md');
const index = pageAt('docs/extensions/README.md');
const extensions = rowsUnder(index, 'Turning an extension on').map(([name = '', switches = '']) => ({
  part: linkTextsIn(name).join(),
  switches: spansIn(switches),
}));

test('the README names each extension as beta, and their index says what turns it on', () => {
  const [, beta = ''] = rowsUnder(readme, 'Core and extensions').find(([status]) => status === 'beta') ?? [];
  expect(linkTextsIn(beta)).toEqual(PARTS.slice(1));
  expect(extensions.map(({ part }) => part)).toEqual(PARTS.slice(1));
});

describe('the pages', () => {
  // The pages at the top of docs/extensions cover all extensions, and the protocol has an index of its own.
  const assigned = pages.filter(({ path }) =>
    /^(examples\/|docs\/(?!README|protocol\/|extensions\/[^/]*$))/.test(path),
  );

  test('the index of the extensions has them in the order of the table, each with the pages of its folder', () => {
    expect(index.headings.map(({ title }) => title).filter((title) => PARTS.includes(title))).toEqual(PARTS.slice(1));
    for (const { part } of extensions) {
      const own = assigned.filter(({ path }) => path.startsWith('docs/') && partOfPath(path) === part);
      expect(targetsIn(textUnder(index, part), index.path)).toEqual(
        expect.arrayContaining(own.map(({ path }) => path)),
      );
    }
  });

  test('each page belongs to one part', () => {
    expect(assigned.length).toBeGreaterThan(60);
    expect(assigned.map(({ path }) => path).filter((path) => partOfPath(path) === undefined)).toEqual([]);
  });

  test('the pages of the extensions, and no others, open by saying that they are beta', () => {
    const wrong = assigned.filter((page) => opensAsBeta(page) === (partOfPath(page.path) === CORE));
    expect(wrong.map(({ path }) => path)).toEqual([]);
  });

  test("the protocol's index lists each page under the core or the extensions, and only the latter are beta", () => {
    const protocol = pageAt('docs/protocol/README.md');
    const listedUnder = (title: string): string[] =>
      [...new Set(targetsIn(textUnder(protocol, title), protocol.path))].filter((path) => path !== readme.path).sort();
    const others = pages.filter((page) => page !== protocol && page.path.startsWith('docs/protocol/'));
    const pathsOf = (isBeta: boolean): string[] =>
      others.flatMap((page) => (opensAsBeta(page) === isBeta ? page.path : [])).sort();
    expect([listedUnder(CORE), listedUnder('Extensions')]).toEqual([pathsOf(false), pathsOf(true)]);
  });

  test("llms.txt lists only the core's pages as such", () => {
    const paths = targetsIn(textUnder(pageAt('llms.txt'), 'Docs of the core'), 'llms.txt');
    expect(paths.length).toBeGreaterThan(10);
    expect(paths.filter((path) => opensAsBeta(pageAt(path)))).toEqual([]);
  });
});

const api = publicExports().map((one) => ({ ...one, part: partOfExport(one.name, one.path) }));
const membersOf = (exports: typeof api) =>
  exports.flatMap(({ name: type, isBeta, members }) =>
    [...members]
      .filter(([, { isInherited, isDeprecated }]) => !isInherited && !isDeprecated)
      .map(([name, member]) => ({ type, name, isBeta: isBeta || member.isBeta })),
  );

describe('a page of the core', () => {
  /** The words of the extensions. Some have a second sense, in which they do not count. */
  const WORDS =
    /\b(beta|outbox(es)?|mailbox(es)?|keepers?|backups?|items?|linked devices?|stores? (and|or) (a )?class(es)?|(?<!Unix )groups?(?! (commit|by|the)\b)|Yjs|Zustand|Redux|Pinia|MQTT)\b/gi;
  const COMMAND = /^hearsay (?!relay\b)[a-z]+/;
  const wordsOfCore = api
    .flatMap(({ isBeta, members }) => (isBeta ? [] : [...members]))
    .flatMap(([name, { isBeta, words }]) => (isBeta ? [] : [name, ...words]));
  // A plain word, such as `link`, can also name a parameter of the core.
  const names = new Set(
    [
      ...api.flatMap(({ name, isBeta }) => (isBeta ? name : [])),
      ...extensions.flatMap(({ switches }) => switches),
    ].filter((name) => !wordsOfCore.includes(name) && (/[^a-z]/.test(name) || name.match(WORDS) !== null)),
  );

  /** The links to extensions, their words and their API, apart from the closing paragraph and the list of defaults. */
  function mentionsIn({ path, prose }: Page): string[] {
    const text = prose
      .replace(/\nExtensions: .*\n(\nNext: .*\n)?$/, '')
      .replace(/^## What a node does for others\n[^]*?(?=^## )/m, '')
      .replace(/<!--.*?-->/g, '');
    const isBetaPage = (target: string): boolean =>
      target.startsWith('docs/extensions/') || pages.some((page) => page.path === target && opensAsBeta(page));
    return [
      ...targetsIn(text, path).filter(isBetaPage),
      ...(text.replace(/\]\([^)]*\)|`[^`]*`/g, '').match(WORDS) ?? []),
      ...spansIn(text).filter((span) => names.has(span) || COMMAND.test(span)),
    ];
  }

  test.each([
    ['Use [this](extensions/items/README.md).\n\nMore.\n', ['docs/extensions/items/README.md']],
    ['A group has a keeper, with `outbox` or `hearsay up`.\n', ['group', 'keeper', 'outbox', 'hearsay up']],
    ['Extensions: see groups.\n\nMore.\n', ['groups']],
    ['Group the lines, for `hearsay relay`.\n\nExtensions: see [groups](extensions/groups/README.md).\n', []],
  ])('the check of %j finds %j', (text, mentions) => {
    expect(mentionsIn(parsePage('docs/x.md', text))).toEqual(mentions);
  });

  test('names an extension only in its closing paragraph', () => {
    const core = pages.filter(({ path }) => /^(SECURITY\.md|docs\/(?!README|protocol\/|extensions\/))/.test(path));
    expect(core.length).toBeGreaterThan(30);
    expect(core.flatMap((page) => mentionsIn(page).map((mention) => `${page.path}: ${mention}`))).toEqual([]);
  });
});

describe('the API', () => {
  const optionTypes = api.filter(({ name }) => /(Options|Rules)$|^RuledMark$/.test(name));

  test('each export belongs to a part', () => {
    expect(api.filter(({ part }) => part === undefined).map(({ name, path }) => `${path}: ${name}`)).toEqual([]);
  });

  test('the exports of the extensions, and no others, have `@beta`', () => {
    expect(api.filter(({ part, isBeta }) => isBeta === (part === CORE)).map(({ name }) => name)).toEqual([]);
  });

  test('`hearsay/gossip` exports all that `hearsay` has of the core, and nothing beta', () => {
    const report = readFileSync(`${ROOT}config/hearsay.api.md`, 'utf8');
    const [, list = ''] = /namespace hearsay_gossip \{\s*export \{([^}]*)\}/.exec(report) ?? [];
    const names = list.match(/\w+(?=,|\s*$)/g)?.filter((name) => !name.startsWith('GossipNode'));
    const ofCore = api.filter(({ entry, isBeta }) => entry === 'hearsay' && !isBeta).map(({ name }) => name);
    expect(names?.toSorted()).toEqual(ofCore.sort());
  });

  test('the index of the extensions names each option in a type of the core that has `@beta`', () => {
    const named = extensions.flatMap(({ switches }) => switches);
    const beta = membersOf(optionTypes.filter(({ part }) => part === CORE)).filter(({ isBeta }) => isBeta);
    expect(beta.length).toBeGreaterThan(10);
    expect(beta.filter(({ name }) => !named.includes(name))).toEqual([]);
  });

  test('all that turns an extension on has `@beta`', () => {
    const calls = membersOf(api.filter(({ name }) => name === 'HearsayNode'));
    const beta = [
      ...api.filter(({ isBeta }) => isBeta).flatMap(({ name, entry }) => [name, entry]),
      ...membersOf(optionTypes).flatMap(({ name, isBeta }) => (isBeta ? name : [])),
      ...calls.flatMap(({ name, isBeta }) => (isBeta ? `node.${name}` : [])),
    ];
    expect(extensions.flatMap(({ switches }) => switches).filter((name) => !beta.includes(name))).toEqual([]);
  });
});
