// Makes docs/api.md from the declarations and docstrings in `src`.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const ENTRY_POINTS = ['src/index.ts', 'src/integrations/share/index.ts'].map((path) => join(ROOT, path));

/** The exported types on the page, under their headings. Those of the core come first. */
const SECTIONS = {
  'Nodes and friends': ['HearsayNode', 'PalsHandle', 'Friend', 'SeenHandle', 'SeenEntry', 'Logger'],
  'Running apps': ['GossipApp', 'App', 'GossipStatus', 'AgentEvent', 'Explanation', 'PeerExplanation'],
  'Handlers and agents': ['Sender', 'EventPort', 'ItemAudience', 'Agent', 'Bowl', 'Marks'],
  Rooms: ['RoomCalls', 'Members', 'Member'],
  Tabs: ['TabNode', 'TabApp', 'TabGossipApp'],
  Topics: ['Topic'],
  Errors: ['HearsayError'],
  'Items and replies (beta)': ['ItemsApp', 'Item', 'Reply'],
  'Stores and classes (beta)': ['ObjectApp', 'AppStatus', 'StateHistory', 'StateAccess', 'Migration'],
  'Devices and backups (beta)': ['Me'],
  'Groups (beta)': ['Group', 'Message', 'Person', 'GroupEvent'],
  'Shared pages (beta)': ['SharedPage'],
};
const NAMES = Object.values(SECTIONS).flat();
/** The types of the core that a listed type extends, and whose members other types have, too. */
const HOMES = { CoreApp: 'GossipApp' };
const INTRO = `# API reference

<!-- Generated from the docstrings in src. Edit those, and run: npm run api -->

This page has the methods and fields of the objects that the manual uses. The options of \`createNode\` are in [Nodes](reference/node.md), and those of \`withGossip\` in [Gossip](reference/gossip.md). For every other export, use your editor's "Go to Definition", or [the site](README.md#the-api-reference). Types and members that are marked **Beta** belong to [an extension](../README.md#core-and-extensions).`;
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

const linkTo = (name) => `[\`${name}\`](#${name.toLowerCase()})`;
const hasTag = (node, name) => ts.getJSDocTags(node).some(({ tagName }) => tagName.text === name);
const isInternal = (node) => hasTag(node, 'internal');
const isPublic = (node) => !node.getSourceFile().isDeclarationFile && !isInternal(node);

/** Joins the lines of each paragraph and each item of a list, and turns `{@link}` into Markdown. */
function markdownOf(comment) {
  return (ts.getTextOfJSDocComment(comment) ?? '')
    .replace(
      /\{@link ([^\s}]+)\s*([^}]*)\}/g,
      (_, name, label) => label || (NAMES.includes(name) ? linkTo(name) : `\`${name}\``),
    )
    .replace(/\bdocs\/([\w/-]+\.md[#\w-]*)/g, '[$1]($1)')
    .split(/(```[^]*?```)/)
    .map((part, at) =>
      at % 2 === 1 ? part.replace(/^```\w*/, '```text') : part.replace(/(?<=\S)\n *(?=[^\s-]|-\S)/g, ' '),
    )
    .join('')
    .trim();
}

function tagOf({ tagName, name, comment }) {
  const text = markdownOf(comment);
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
  const { comment, tags = [] } = node.jsDoc?.at(-1) ?? {};
  const beta = hasTag(node, 'beta') ? '**Beta.** ' : '';
  return [beta + markdownOf(comment), [...moreItems, ...tags.flatMap(tagOf)].join('\n')].filter((text) => text !== '');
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

function sectionOf(name) {
  const symbol = symbols.get(name);
  const members = checker
    .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))
    .filter((member) => !/^(#|__[#@])/.test(member.name) && member.declarations?.some(isPublic));
  const membersAt = (home) => members.filter((member) => homeOf(member, name) === home);
  const inherited = NAMES.filter((home) => home !== name && membersAt(home).length > 0).map((home) => {
    const names = membersAt(home).map((member) => `\`${member.name}\``);
    return `As in ${linkTo(home)}: ${names.join(', ')}.`;
  });
  const isBeta = (member) => member.declarations.every((one) => hasTag(one, 'beta'));
  const own = membersAt(name)
    .toSorted((a, b) => isBeta(a) - isBeta(b))
    .flatMap((member) => [
      `#### ${name}.${member.name}`,
      ...member.declarations
        .filter(isPublic)
        .flatMap((one) => [signatureOf(one, member), ...docstringOf(one, nestedFieldsOf(one))]),
    ]);
  return [`### \`${name}\``, ...symbol.declarations.flatMap((one) => docstringOf(one)), ...inherited, ...own];
}

const sections = Object.entries(SECTIONS);
const contents = sections.map(([heading, names]) => `| ${heading} | ${names.map(linkTo).join(', ')} |`);
export const text = `${[
  INTRO,
  ['| subject | types |', '|---|---|', ...contents].join('\n'),
  ...sections.flatMap(([heading, names]) => [`## ${heading}`, ...names.flatMap(sectionOf)]),
].join('\n\n')}\n`;
