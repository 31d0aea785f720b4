// Enforces the tables of imports in ARCHITECTURE.md, and forbids import cycles.
import { readFileSync } from 'node:fs';

const text = readFileSync(new URL('ARCHITECTURE.md', import.meta.url), 'utf8');

/** @returns the cells of each row in the tables whose first column has this heading */
function rowsUnder(heading) {
  const tables = text.split('\n\n').filter((block) => block.startsWith(`| ${heading} |`));
  if (tables.length === 0) throw new Error(`ARCHITECTURE.md lacks the table with the column "${heading}".`);
  return tables.flatMap((table) => table.trim().split('\n').slice(2)).map((row) => row.split('|').slice(1, -1));
}

const namesIn = (cell) => Array.from(cell.matchAll(/`(?:src\/)?([\w./-]+)`/g), ([, name]) => name);
/** The folders of the core, from the top layer down. */
const layers = rowsUnder('layer').flatMap(([folder]) => namesIn(folder));
const extensions = rowsUnder('extension').flatMap(([folder]) => namesIn(folder));

/** A cell names an extension without its parent folder, and several layers by the highest. */
function importsIn(cell) {
  const top = /up to `(\w+)`/.exec(cell)?.[1];
  return namesIn(cell).flatMap((name) => {
    if (name === top) return layers.slice(layers.indexOf(top));
    return extensions.includes(`extensions/${name}`) ? `extensions/${name}` : name;
  });
}

/** The extensions and the modules with a narrower limit, each with the folders that it may import. */
const modules = [...rowsUnder('extension'), ...rowsUnder('module')].map((row) => [
  namesIn(row[0])[0],
  importsIn(row.at(-1)),
]);
/** The folders and files of groups, by tier, from the top down. */
const tiers = rowsUnder('tier').map(([, parts]) => namesIn(parts));

const within = (folders) => `^src/(${folders.join('|')})/`;
const inGroups = (parts) => `^src/extensions/groups/(${parts.join('|')})(/|$)`;
/** A module within another has its own row. */
const modulesIn = (outer) => modules.map(([module]) => module).filter((module) => module.startsWith(`${outer}/`));
const forbid = (name, from, to) => ({ name, severity: 'error', from, to });

function importsOnly(name, folder, allowed, exempt = []) {
  return forbid(
    name,
    { path: within([folder]), ...(exempt.length > 0 && { pathNot: within(exempt) }) },
    { path: '^src/', pathNot: within(allowed) },
  );
}

/** @type {import('dependency-cruiser').IConfiguration} */
export default {
  forbidden: [
    forbid('cycle', {}, { circular: true }),
    forbid(
      'outside-the-layers',
      { path: '^src/', pathNot: [within([...layers, ...extensions]), '^src/(index|gossip|common)\\.ts$'] },
      {},
    ),
    ...layers.map((layer, at) => importsOnly(`upward-from-${layer}`, layer, layers.slice(at))),
    ...modules.map(([module, imports]) =>
      importsOnly(`not-for-${module}`, module, [module, 'base', ...imports], modulesIn(module)),
    ),
    forbid('not-for-the-core', { path: '^src/(gossip|common)\\.ts$' }, { path: within(extensions) }),
    forbid('outside-the-tiers', { path: '^src/extensions/groups/', pathNot: inGroups(tiers.flat()) }, {}),
    ...tiers.map((tier, at) =>
      forbid(
        `upward-from-tier-${tiers.length - at}`,
        { path: inGroups(tier) },
        { path: '^src/extensions/groups/', pathNot: inGroups(tiers.slice(at).flat()) },
      ),
    ),
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
  },
};
