/** Finds broken tables, broken links and commit hashes in every Markdown file of the repository. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { parsePage, readPages, type Page } from '../support/markdown.ts';
import { ROOT } from '../support/sources.ts';

const pages = readPages();

test('the pages include those at the top, in docs/ and in test/', () => {
  expect(pages.map(({ path }) => path)).toEqual(
    expect.arrayContaining([
      'README.md',
      'llms.txt',
      'docs/README.md',
      'docs/extensions/command/README.md',
      'test/rules.md',
    ]),
  );
});

test('only the table of releases names a commit', () => {
  const naming = pages.filter(({ prose }) => /`(?=\d*[a-f])[\da-f]{7,8}`/.test(prose));
  expect(naming.map(({ path }) => path)).toEqual(['RELEASES.md']);
});

test('only the table of releases, the changelog, the protocol and the baselines of benchmarks name a release', () => {
  const mayName = /^(docs\/protocol\/|RELEASES|CHANGELOG|BENCHMARKS|bench\/RESULTS|test\/)/;
  // A number with a unit is a quantity.
  const release = /(?<![\w.-])0\.[1-9](?!\.?\d| (%|m?s\b|[kKMG]i?B))/;
  const naming = pages
    .filter(({ path }) => !mayName.test(path))
    .flatMap(({ path, prose }) => prose.split('\n').map((line) => `${path}: ${line.replace(/`[^`]*`/g, '')}`))
    .filter((line) => release.test(line));
  expect(['A node of 0.7.', 'within 0.2 s'].map((text) => release.test(text))).toEqual([true, false]);
  expect(naming).toEqual([]);
});

describe('tables', () => {
  function brokenTables({ path, prose, tables }: Page): string[] {
    const lines = prose.split('\n');
    return tables.flatMap(({ line, rows }) => {
      const [headings = [], delimiters = []] = rows;
      // After a blank line, the remaining rows are a table without headings.
      if (delimiters.length === 0 || !delimiters.every((cell) => /^:?-+:?$/.test(cell)))
        return [`${path}:${line}: rows without column headings`];
      return [
        ...(headings.includes('') ? [`${path}:${line}: an empty column heading`] : []),
        ...(rows.length === 2 ? [`${path}:${line}: no rows`] : []),
        ...rows.flatMap(({ length }, at) =>
          length === headings.length ? [] : [`${path}:${line + at}: ${length} cells under ${headings.length} headings`],
        ),
        ...((lines[line + rows.length - 1] ?? '').trim() === ''
          ? []
          : [`${path}:${line + rows.length}: text in a table`]),
      ];
    });
  }

  test.each([
    ['| a | b |\n|---|--:|\n| `x \\| y` | |\n\n```text\n| no table\n```\n', []],
    ['| a | b |\n|---|---|\n| 1 | 2 |\n\n| 3 | 4 |\n', ['x:5: rows without column headings']],
    ['| a | b |\n|---|---|\n\n| 1 | 2 |\n| 3 | 4 |\n', ['x:1: no rows', 'x:4: rows without column headings']],
    ['| a | |\n|---|---|\n| 1 | 2 |\n', ['x:1: an empty column heading']],
    ['| a | b |\n|---|---|\n| 1 |\n', ['x:3: 1 cells under 2 headings']],
    ['| a | b |\n|---|---|\n| 1 | `x | y` |\n', ['x:3: 3 cells under 2 headings']],
    ['| a | b |\n|---|---|\n| 1 | 2 |\nA sentence.\n', ['x:4: text in a table']],
  ])('the check of %j finds %j', (text, faults) => {
    expect(brokenTables(parsePage('x', text))).toEqual(faults);
  });

  test('every table has column headings, no blank line, and as many cells in each row', () => {
    expect(pages.flatMap(({ tables }) => tables).length).toBeGreaterThan(100);
    expect(pages.flatMap(brokenTables)).toEqual([]);
  });
});

describe('links', () => {
  /** As on GitHub, a repeated heading gets a number. */
  function anchorsOf({ headings, prose }: Page): string[] {
    const slugs = headings.map(({ title }) =>
      title
        .toLowerCase()
        .replace(/[^\w -]/g, '')
        .replaceAll(' ', '-'),
    );
    const numbered = slugs.map((slug, at) => {
      const earlier = slugs.slice(0, at).filter((other) => other === slug).length;
      return earlier === 0 ? slug : `${slug}-${earlier}`;
    });
    return [...numbered, ...[...prose.matchAll(/<a id="([\w-]+)">/g)].map(([, id = '']) => id)];
  }

  /** Inline links, link definitions, and the attributes of HTML tags, without those that have a URL scheme. */
  function linksOf({ path: from, prose }: Page): { from: string; to: string; anchor: string }[] {
    return [...prose.matchAll(/(?:\]\(|^\[[^\]^]+\]: |\b(?:src|srcset|href)=")([^)"\s]+)/gm)]
      .filter(({ index }) => prose.slice(prose.lastIndexOf('\n', index) + 1, index).split('`').length % 2 === 1)
      .map(([, target = '']) => target)
      .filter((target) => !/^[a-z]+:/.test(target))
      .map((target) => target.split('#'))
      .map(([path = '', anchor = '']) => ({ from, to: path === '' ? from : posix.join(from, '..', path), anchor }));
  }

  function brokenLinks(page: Page): string[] {
    return linksOf(page).flatMap(({ from, to, anchor }) => {
      const target = [page, ...pages].find(({ path }) => path === to);
      if (target === undefined && !existsSync(join(ROOT, to))) return [`${from}: no file ${to}`];
      const hasAnchor = anchor === '' || (target !== undefined && anchorsOf(target).includes(anchor));
      return hasAnchor ? [] : [`${from}: no heading ${to}#${anchor}`];
    });
  }

  const links = pages.flatMap(linksOf);

  test.each([
    ['# A\n# A\n[a](#a) [b](#a-1) [c](../LICENSE) [d](https://example.org/#x) `<img src="x">`', []],
    ['[a](gone.md)', ['docs/x: no file docs/gone.md']],
    ['<img src="gone.webp">', ['docs/x: no file docs/gone.webp']],
    ['[a](README.md#gone)', ['docs/x: no heading docs/README.md#gone']],
    ['```sh\n# comment\n```\n[a](#comment)', ['docs/x: no heading docs/x#comment']],
  ])('the check of %j finds %j', (text, faults) => {
    expect(brokenLinks(parsePage('docs/x', text))).toEqual(faults);
  });

  test('every link leads to an existing file and heading', () => {
    expect(links.length).toBeGreaterThan(400);
    expect(pages.flatMap(brokenLinks)).toEqual([]);
  });

  test('every page that the code names, in a message or a comment, exists with that heading', () => {
    const naming = ['src', 'scripts'].flatMap((folder) =>
      readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
        .filter((name) => /\.[jt]sx?$/.test(name))
        .flatMap((name) => readFileSync(join(ROOT, folder, name), 'utf8').match(/\bdocs\/[\w/-]+\.md[#\w-]*/g) ?? []),
    );
    expect(naming.length).toBeGreaterThan(20);
    expect(brokenLinks(parsePage('code', naming.map((target) => `[](${target})`).join('\n')))).toEqual([]);
  });

  describe('the chapters', () => {
    const chapters = pages
      .filter(({ path }) => path.startsWith('docs/manual/'))
      .sort((one, other) => (one.path < other.path ? -1 : 1));

    test('are numbered without a gap, in their names and their titles', () => {
      const numbers = chapters.map(({ path, headings }) =>
        [posix.basename(path), headings[0]!.title].map((text) => Number(/^\d*/.exec(text)![0])),
      );
      expect(numbers).toEqual(chapters.map((_, at) => [at, at]));
    });

    test('each end with a link to the next one', () => {
      const next = chapters.map(({ prose }) => /\nNext: \[(\d+)\. .*\]\((.*)\)\.\n$/.exec(prose)?.slice(1));
      const later = chapters.slice(1).map(({ path }, at) => [`${at + 1}`, posix.basename(path)]);
      expect(next).toEqual([...later, undefined]);
    });

    test('need no term of agents up to the one on pages', () => {
      const terms = chapters.slice(0, 5).flatMap(({ prose, blocks }) => {
        const text = [prose.replace(/\]\([^)]*\)/g, ''), ...blocks.map(({ code }) => code)].join('\n');
        return text.match(/`?\b(define|on)?(mark|poke|wire|bowl|agent)s?\b`?/gi) ?? [];
      });
      // An operator's message has a field of that name.
      expect(terms).toEqual(['`mark`']);
    });

    test.each(['docs/README.md', 'llms.txt'])('stand in %s in their order', (path) => {
      const linked = links.filter(({ from }) => from === path).map(({ to }) => to);
      expect(linked.join()).toContain(chapters.map(({ path }) => path).join());
    });
  });

  test('published documents link only to published files', () => {
    const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { files: readonly string[] };
    const packed = (path: string): boolean =>
      ['README.md', 'LICENSE'].includes(path) || files.some((each) => posix.matchesGlob(path, `${each}{,/**}`));
    expect(links.filter(({ from, to }) => packed(from) && !packed(to))).toEqual([]);
    // The animation of the web UI is the one exception: it would add 1 MB to each install.
    expect(files.filter((each) => each.startsWith('!'))).toEqual(['!docs/pictures/page-moving.webp']);
  });

  test('every document in docs/ is linked from the README or an index', () => {
    const linked = links
      .filter(({ from }) =>
        ['README.md', 'docs/README.md', 'docs/extensions/README.md', 'docs/protocol/README.md'].includes(from),
      )
      .map(({ to }) => to);
    const paths = pages.map(({ path }) => path);
    expect(paths.filter((path) => path.startsWith('docs/') && !linked.includes(path))).toEqual([]);
  });
});
