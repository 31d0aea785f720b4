// Makes docs/api.md, and the api.md of each extension, from the declarations and docstrings in `src`.
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { EXTENSIONS, fromPage, markdownOf, ownersOf } from './markdown.js';
import { additions } from './tables.js';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const ENTRY_POINTS = ['src/index.ts', 'src/integrations/share/index.ts'].map((path) => join(ROOT, path));

const CORE = '';
/** The exported types on each page, under their headings: that of the core, and those of the extensions' folders. */
const PAGES = {
  [CORE]: {
    'Nodes and friends': ['HearsayNode', 'PalsHandle', 'Friend', 'SeenHandle', 'SeenEntry', 'Logger'],
    'Running apps': ['GossipApp', 'App', 'GossipStatus', 'AgentEvent', 'Explanation', 'PeerExplanation'],
    'Handlers and agents': ['Sender', 'EventPort', 'ItemAudience', 'Agent', 'Bowl', 'Marks'],
    Rooms: ['RoomCalls', 'Members', 'Member'],
    Tabs: ['TabNode', 'TabApp', 'TabGossipApp'],
    Topics: ['Topic'],
    Errors: ['HearsayError'],
  },
  items: { Types: ['ItemsApp', 'Item', 'Reply'] },
  stores: { Types: ['StateHistory', 'StateAccess', 'Migration'] },
  classes: { Types: ['ObjectApp', 'AppStatus'] },
  devices: { Types: ['Me'] },
  groups: { Types: ['Group', 'Message', 'Person', 'GroupEvent'] },
  share: { Types: ['SharedPage'] },
};
const namesOn = (folder) => Object.values(PAGES[folder] ?? {}).flat();
const NAMES = Object.keys(PAGES).flatMap(namesOn);
const folderOf = (name) => Object.keys(PAGES).find((folder) => namesOn(folder).includes(name));
const pathOf = (folder) => (folder === CORE ? 'docs/api.md' : `docs/extensions/${folder}/api.md`);
/** The types of the core that a listed type extends, and whose members other types have, too. */
const HOMES = { CoreApp: 'GossipApp' };
const GENERATED = '<!-- Generated from the docstrings in src. Edit those, and run: npm run api -->';
const INTRO = `This page has the methods and fields of the objects that the manual uses. The options of \`createNode\` are in [Nodes](reference/node.md), and those of \`withGossip\` in [Gossip](reference/gossip.md). For every other export, use your editor's "Go to Definition", or [the site](README.md#the-api-reference).`;
const BETA = '> **Beta.** This page describes an [extension](/README.md#core-and-extensions).';
const TAGS = { returns: 'Returns', throws: 'Throws', defaultValue: 'Default:', deprecated: '**Deprecated.**' };

const { config } = ts.readConfigFile(join(ROOT, 'tsconfig.json'), ts.sys.readFile);
const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, ROOT);
const program = ts.createProgram(ENTRY_POINTS, { ...options, pathsBasePath: ROOT });
const checker = program.getTypeChecker();
const printer = ts.createPrinter({ removeComments: true });
const exported = ENTRY_POINTS.flatMap((path) =>
  checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(path))),
);

function symbolOf(name) {
  const symbol = exported.find((one) => one.name === name);
  if (symbol === undefined) throw new Error(`scripts/api/reference-page.js lists ${name}, which is not exported.`);
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

const linkTo = (name) => `[\`${name}\`](/${pathOf(folderOf(name))}#${name.toLowerCase()})`;
const hasTag = (node, name) => ts.getJSDocTags(node).some(({ tagName }) => tagName.text === name);
const isInternal = (node) => hasTag(node, 'internal');
const isPublic = (node) => !node.getSourceFile().isDeclarationFile && !isInternal(node);

/** @param node has the docstring or the tag */
function textOf(node) {
  const text = (ts.getTextOfJSDocComment(node.comment) ?? '').replace(
    /\{@link ([^\s}]+)\s*([^}]*)\}/g,
    (_, name, label) => label || (NAMES.includes(name) ? linkTo(name) : `\`${name}\``),
  );
  return markdownOf(text, relative(ROOT, node.getSourceFile().fileName).replaceAll(sep, '/'));
}

function tagOf(tag) {
  const { tagName, name } = tag;
  const text = textOf(tag);
  if (tagName.text === 'param') return [`- \`${name.getText()}\`: ${text}`];
  return tagName.text in TAGS ? [`- ${TAGS[tagName.text]} ${text}`] : [];
}

/** The docstrings of the fields that a signature declares in place, such as those of an object of options. */
function nestedFieldsOf(node) {
  const lines = [];
  const visit = (child) => {
    if (ts.isBlock(child) || (ts.isTypeElement(child) && isInternal(child))) return;
    if (ts.isTypeElement(child) && child.name && docstringOf(child).length > 0) {
      const text = docstringOf(child)
        .join(' ')
        .replace(/(^|\s)- /g, '$1');
      lines.push(`- \`${child.name.getText()}\`: ${text.replace(/\s+/g, ' ')}`);
    }
    child.forEachChild(visit);
  };
  node.forEachChild(visit);
  return lines;
}

/** @returns the paragraphs of a declaration's docstring */
function docstringOf(node, moreItems = []) {
  const docstring = node.jsDoc?.at(-1);
  const items = [...moreItems, ...(docstring?.tags ?? []).flatMap(tagOf)];
  return [docstring === undefined ? '' : textOf(docstring), items.join('\n')].filter((text) => text !== '');
}

/** A member of a class, as an interface would declare it: without modifiers, a body or an initial value. */
function asTypeElement(node) {
  const { name, questionToken, typeParameters, parameters, type } = node;
  if (ts.isTypeElement(node) && !ts.isAccessor(node)) return node;
  return ts.isMethodDeclaration(node)
    ? ts.factory.createMethodSignature(undefined, name, questionToken, typeParameters, parameters, type)
    : ts.factory.createPropertySignature(undefined, name, questionToken, type);
}

/** A field shows its type as the compiler sees it, since its declaration may name a parameter of a generic base. */
function signatureOf(node, member) {
  const isGeneric = ts.isPropertySignature(node) && ownerOf(member).typeParameters !== undefined;
  const print = () => printer.printNode(ts.EmitHint.Unspecified, asTypeElement(node), node.getSourceFile());
  const text = (isGeneric || !node.type ? `${member.name}${node.questionToken ? '?' : ''}: ${typeOf(member)}` : print())
    .replace(/\s+/g, ' ')
    .replace(/\breadonly (?=[\w$]+\??:)/g, '')
    .replace(/;(?= \}|$)/g, '');
  return text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``;
}

const symbols = new Map(NAMES.map((name) => [name, symbolOf(name)]));
const ownerOf = (member) =>
  ts.findAncestor(member.declarations[0], ({ parent }) => ts.isSourceFile(parent) || ts.isModuleBlock(parent));
const typeOf = (member) =>
  checker.typeToString(checker.getTypeOfSymbol(member), undefined, ts.TypeFormatFlags.NoTruncation);
const firstHomes = new Map();

/** The type under which a member stands: the listed type that declares it, or else the first one that has it. */
function homeOf(member, typeName) {
  const owner = ownerOf(member);
  const declaring = HOMES[owner.name?.text] ?? NAMES.find((name) => symbols.get(name).declarations.includes(owner));
  if (declaring !== undefined) return declaring;
  const key = `${owner.name?.text}.${member.name}: ${typeOf(member)}`;
  if (!firstHomes.has(key)) firstHomes.set(key, typeName);
  return firstHomes.get(key);
}

/** For each extension's folder, what it adds to the types of the core: members, and paragraphs on the core's own. */
const added = new Map();

/**
 * Hands the extensions' share of a docstring in a type of the core to their pages.
 * @param signature of a member that only an extension has, whose first paragraph names it
 * @returns the paragraphs of the core
 */
function withoutExtensions(heading, paragraphs, signature) {
  const parts = paragraphs.flatMap((text) => text.split('\n\n')).map(ownersOf);
  if (signature !== undefined && !(parts[0]?.folders.length > 0))
    throw new Error(`Begin the docstring of ${heading} with its extension, as in "Stores: ".`);
  const foldersOf = ({ folders }) => (signature !== undefined && folders.length === 0 ? parts[0].folders : folders);
  for (const folder of new Set(parts.flatMap(foldersOf))) {
    const own = parts.filter((part) => foldersOf(part).includes(folder)).map(({ text }) => text);
    added.set(folder, [
      ...(added.get(folder) ?? []),
      `### ${heading}`,
      ...(signature === undefined ? [] : [signature]),
      ...own,
    ]);
  }
  return parts.filter((part) => foldersOf(part).length === 0).map(({ text }) => text);
}

function sectionOf(name) {
  const symbol = symbols.get(name);
  const isOfCore = folderOf(name) === CORE;
  const members = checker
    .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))
    .filter((member) => !/^(#|__[#@])/.test(member.name) && member.declarations?.some(isPublic));
  const isBeta = (member) => member.declarations.every((one) => hasTag(one, 'beta'));
  const membersAt = (home) => members.filter((member) => homeOf(member, name) === home);
  const inherited = NAMES.filter((home) => home !== name && membersAt(home).length > 0).flatMap((home) => {
    const names = membersAt(home).flatMap((member) => (isOfCore && isBeta(member) ? [] : `\`${member.name}\``));
    const text = `As in ${linkTo(home)}: ${names.join(', ')}.`;
    if (!isOfCore || folderOf(home) === CORE) return text;
    added.set(folderOf(home), [...(added.get(folderOf(home)) ?? []), `### ${name}`, text]);
    return [];
  });
  const own = membersAt(name).flatMap((member) => {
    const heading = `${name}.${member.name}`;
    const paragraphs = member.declarations.filter(isPublic).flatMap((one) => {
      const signature = signatureOf(one, member);
      const docstring = docstringOf(one, nestedFieldsOf(one));
      if (!isOfCore) return [signature, ...docstring];
      if (hasTag(one, 'beta')) return withoutExtensions(heading, docstring, signature);
      return [signature, ...withoutExtensions(heading, docstring)];
    });
    return paragraphs.length === 0 ? [] : [`#### ${heading}`, ...paragraphs];
  });
  const docstring = symbol.declarations.flatMap((one) => docstringOf(one));
  return [`### \`${name}\``, ...(isOfCore ? withoutExtensions(name, docstring) : docstring), ...inherited, ...own];
}

const typesOn = (folder) =>
  Object.entries(PAGES[folder] ?? {}).flatMap(([heading, names]) => [`## ${heading}`, ...names.flatMap(sectionOf)]);
const under = (heading, paragraphs = []) => (paragraphs.length === 0 ? [] : [`## ${heading}`, ...paragraphs]);
const fileOf = (folder, paragraphs) => [pathOf(folder), fromPage(pathOf(folder), `${paragraphs.join('\n\n')}\n`)];

const contents = Object.entries(PAGES[CORE]).map(
  ([heading, names]) => `| ${heading} | ${names.map(linkTo).join(', ')} |`,
);
const extensions = Object.entries(EXTENSIONS).map(([name, folder]) => [name.toLowerCase(), folder]);
export const files = new Map([
  // The core comes first, since its types fill `added`.
  fileOf(CORE, [
    '# API reference',
    GENERATED,
    INTRO,
    ['| subject | types |', '|---|---|', ...contents].join('\n'),
    ...typesOn(CORE),
    `Extensions: see the API of ${extensions.map(([name, folder]) => `[${name}](/${pathOf(folder)})`).join(', ')}.`,
  ]),
  ...extensions.map(([name, folder]) =>
    fileOf(folder, [
      `# API of ${name}`,
      BETA,
      GENERATED,
      ...typesOn(folder),
      ...under("Options, reports and codes in the core's tables", additions.get(folder)),
      ...under("Members and rules in the core's types", added.get(folder)),
    ]),
  ),
]);
