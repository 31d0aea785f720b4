// Enforces the three tables under "Layers" in ARCHITECTURE.md, and forbids import cycles.
import { readFileSync } from 'node:fs';

const text = readFileSync(new URL('ARCHITECTURE.md', import.meta.url), 'utf8');
/** The folders of `src`, from the top layer down. */
const layers = Array.from(text.matchAll(/^\| `src\/(\w+)` \|[^|]*\|$/gm), ([, layer]) => layer);
/** The modules with a narrower limit, each with the folders that it may import. */
const modules = Array.from(text.matchAll(/^\| `src\/([\w/-]+)` \|[^|]*\|([^|]*)\|$/gm), ([, module, imports]) => [
  module,
  Array.from(imports.matchAll(/`([\w/-]+)`/g), ([, folder]) => folder),
]);
/** The folders and files of `src/extensions/groups`, by tier, from the top down. */
const tiers = Array.from(text.matchAll(/^\| \d\. [^|]*\|([^|]*)\|$/gm), ([, parts]) =>
  Array.from(parts.matchAll(/`([\w.-]+)`/g), ([, part]) => part),
);
if ([layers, modules, tiers].some((table) => table.length === 0))
  throw new Error('ARCHITECTURE.md lacks a table under "Layers".');

const within = (folders) => `^src/(${folders.join('|')})/`;
const inGroups = (parts) => `^src/extensions/groups/(${parts.join('|')})(/|$)`;
/** A module within another has its own row. */
const modulesIn = (outer) => modules.map(([module]) => module).filter((module) => module.startsWith(`${outer}/`));
const importsOnly = (name, folder, allowed, exempt = []) => ({
  name,
  severity: 'error',
  from: { path: within([folder]), ...(exempt.length > 0 && { pathNot: within(exempt) }) },
  to: { path: '^src/', pathNot: within(allowed) },
});

/** @type {import('dependency-cruiser').IConfiguration} */
export default {
  forbidden: [
    { name: 'cycle', severity: 'error', from: {}, to: { circular: true } },
    {
      name: 'outside-the-layers',
      severity: 'error',
      from: { path: '^src/', pathNot: [within(layers), '^src/(index|gossip|common)\\.ts$'] },
      to: {},
    },
    ...layers.map((layer, at) => importsOnly(`upward-from-${layer}`, layer, layers.slice(at))),
    ...modules.map(([module, imports]) =>
      importsOnly(`not-for-${module}`, module, [module, 'base', ...imports], modulesIn(module)),
    ),
    {
      name: 'outside-the-tiers',
      severity: 'error',
      from: { path: '^src/extensions/groups/', pathNot: inGroups(tiers.flat()) },
      to: {},
    },
    ...tiers.map((tier, at) => ({
      name: `upward-from-tier-${tiers.length - at}`,
      severity: 'error',
      from: { path: inGroups(tier) },
      to: { path: '^src/extensions/groups/', pathNot: inGroups(tiers.slice(at).flat()) },
    })),
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
  },
};
