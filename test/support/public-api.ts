/** Lists the exports of the package's entry points with their members, through the TypeScript compiler. */
import { readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import ts from 'typescript';
import { ROOT } from './sources.ts';

export interface Member {
  /** Whether another export declares the member, and so documents it. */
  readonly isInherited: boolean;
  /** Whether it has a docstring, or the nearest docstring above it names it, as for a pair of counters. */
  readonly isDescribed: boolean;
  /** Whether all its declarations have the tag `@beta`. */
  readonly isBeta: boolean;
  /** Whether it has the tag `@deprecated`. */
  readonly isDeprecated: boolean;
  /** The names and the string literals inside its declaration: nested options, fields and values. */
  readonly words: readonly string[];
  /** Its values, if its type is a union of string literals. */
  readonly values: readonly string[] | undefined;
}

export interface PublicExport {
  readonly name: string;
  readonly entry: string;
  /** The file that declares it, from the root. */
  readonly path: string;
  readonly hasDocstring: boolean;
  /** Whether all its public declarations with a docstring have the tag `@beta`. */
  readonly isBeta: boolean;
  /** For a function, these are the members of its inline parameter and return types. */
  readonly members: ReadonlyMap<string, Member>;
  /** The string literals that the type itself can be. */
  readonly values: readonly string[];
  /** The members of each case of a union that no other export declares, with their literal values. */
  readonly cases: readonly ReadonlyMap<string, readonly string[]>[];
}

/** The source file of each entry point in package.json. */
export function entryPoints(): ReadonlyMap<string, string> {
  const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as {
    exports: Record<string, { types?: string }>;
  };
  return new Map(
    Object.entries(exports).flatMap(([path, { types }]) =>
      types === undefined
        ? []
        : [[`hearsay${path.slice(1)}`, join(ROOT, types.replace(/^\.\/dist(.*)\.d\.ts$/, 'src$1.ts'))] as const],
    ),
  );
}

/** Every export once, under the first entry point that has it. One of `hearsay` stands for its namesake in the core. */
export function publicExports(): PublicExport[] {
  const entries = entryPoints();
  const { config } = ts.readConfigFile(join(ROOT, 'tsconfig.json'), (path) => readFileSync(path, 'utf8')) as {
    config: { compilerOptions: unknown };
  };
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, ROOT);
  const program = ts.createProgram([...entries.values()], { ...options, pathsBasePath: ROOT });
  const checker = program.getTypeChecker();
  const found = new Map<ts.Symbol, { name: string; entry: string }>();
  const [whole, bases] = [new Map<string, ts.Symbol>(), new Map<string, ts.Symbol>()];
  for (const [entry, file] of entries)
    for (const alias of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file)!)!)) {
      const symbol = resolved(checker, alias);
      if (!found.has(symbol)) found.set(symbol, { name: alias.name, entry });
      if (entry === 'hearsay') whole.set(alias.name, symbol);
      else if (entry === 'hearsay/gossip' && (whole.get(alias.name) ?? symbol) !== symbol)
        bases.set(alias.name, symbol);
    }
  for (const symbol of bases.values()) found.delete(symbol);
  // The beta half of a union, such as `ExtensionNodeEvent`, is documented with the whole union.
  const owners = [...found.keys(), ...bases.values()].filter(({ name }) => !name.startsWith('Extension'));
  const reader = new TypeReader(checker, new Set(owners.flatMap(({ declarations = [] }) => declarations)));
  return [...found].map(([symbol, names]) => ({
    ...names,
    path: relative(ROOT, symbol.declarations![0]!.getSourceFile().fileName).replaceAll(sep, '/'),
    isBeta: isTagged([symbol], 'beta'),
    hasDocstring:
      symbol.getDocumentationComment(checker).length > 0 ||
      symbol.getJsDocTags(checker).some(({ name }) => name === 'deprecated'),
    ...reader.read(symbol, bases.get(names.name)),
  }));
}

class TypeReader {
  readonly #checker: ts.TypeChecker;
  readonly #exported: ReadonlySet<ts.Node>;

  constructor(checker: ts.TypeChecker, exported: ReadonlySet<ts.Node>) {
    [this.#checker, this.#exported] = [checker, exported];
  }

  /** @param base its namesake in the core, whose members count as its own */
  read(symbol: ts.Symbol, base: ts.Symbol | undefined): Pick<PublicExport, 'members' | 'values' | 'cases'> {
    const declarations = symbol.declarations ?? [];
    const isType = (symbol.flags & ts.SymbolFlags.Type) !== 0;
    const types = isType
      ? casesOf(this.#checker.getDeclaredTypeOfSymbol(symbol))
      : declarations
          .flatMap((one) => (ts.isFunctionDeclaration(one) && one.type ? [one.type] : []))
          .filter((type) => ts.isTypeLiteralNode(type))
          .map((type) => this.#checker.getTypeFromTypeNode(type));
    const owners = [...declarations, ...(base?.declarations ?? [])];
    const isOwn = (member: ts.Symbol): boolean =>
      (member.declarations ?? []).some(
        (one) => isInSource(one) && (owners.includes(ownerOf(one)) || !this.#exported.has(ownerOf(one))),
      );
    const cases = types.map((type) => (isObject(type) ? this.#checker.getPropertiesOfType(type).filter(isPublic) : []));
    const members = new Map<string, Member>();
    for (const { name } of cases.flat()) {
      const same = cases.flat().filter((member) => member.name === name);
      const own = same.filter(isOwn);
      const values = same.map((member) => this.#valuesOf(member));
      members.set(name, {
        isInherited: own.length === 0,
        isDescribed: same.some(({ declarations = [] }) => declarations.some((one) => isDescribed(name, one))),
        isBeta: isTagged(same, 'beta'),
        isDeprecated: isTagged(same, 'deprecated'),
        words: own.flatMap((member) => member.declarations ?? []).flatMap((one) => this.#wordsIn(one)),
        values: values.every((each) => each.length > 0) ? values.flat() : undefined,
      });
    }
    return {
      members,
      // `Scenario` is `keyof ScenarioFigures`, whose members are its values.
      values: declarations.some(isKeyOf) ? [] : types.flatMap((type) => (type.isStringLiteral() ? [type.value] : [])),
      cases: cases
        .filter((each) => each.some(isOwn))
        .map((each) => new Map(each.map((member) => [member.name, this.#valuesOf(member)]))),
    };
  }

  #valuesOf(member: ts.Symbol): string[] {
    const types = casesOf(this.#checker.getNonNullableType(this.#checker.getTypeOfSymbol(member)));
    return types.every((type) => type.isStringLiteral()) ? types.map(({ value }) => value) : [];
  }

  /** Follows references to interfaces that are not exported, since users meet their members only here. */
  #wordsIn(node: ts.Node): string[] {
    const words: string[] = [];
    const visit = (child: ts.Node): void => {
      if (ts.isBlock(child) || ts.isIndexedAccessTypeNode(child) || isInternal(child)) return;
      if (ts.isPropertySignature(child) || ts.isMethodSignature(child)) words.push(child.name.getText());
      if (ts.isLiteralTypeNode(child) && ts.isStringLiteral(child.literal)) words.push(child.literal.text);
      if (ts.isTypeReferenceNode(child)) {
        if (/^(Pick|Omit|Exclude)$/.test(child.typeName.getText())) return;
        const { declarations = [] } = resolved(this.#checker, this.#checker.getSymbolAtLocation(child.typeName)!);
        for (const one of declarations)
          if (ts.isInterfaceDeclaration(one) && isInSource(one) && !this.#exported.has(one)) one.members.forEach(visit);
      }
      child.forEachChild(visit);
    };
    node.forEachChild(visit);
    return words;
  }
}

function resolved(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol);
}

function casesOf(type: ts.Type): readonly ts.Type[] {
  return type.isUnion() ? type.types : [type];
}

function isObject(type: ts.Type): boolean {
  if (type.isIntersection()) return !type.types.some(({ flags }) => (flags & ts.TypeFlags.String) !== 0);
  return (type.flags & ts.TypeFlags.Object) !== 0;
}

function isKeyOf(node: ts.Node): boolean {
  return ts.isTypeAliasDeclaration(node) && ts.isTypeOperatorNode(node.type);
}

/** Excludes private members, members whose key is a symbol, and those that `stripInternal` removes. */
function isPublic({ name, declarations = [] }: ts.Symbol): boolean {
  return !/^(#|__[#@])/.test(name) && !declarations.some(isInternal);
}

function hasTag(node: ts.Node, name: string): boolean {
  return ts.getJSDocTags(node).some(({ tagName }) => tagName.text === name);
}

function isInternal(node: ts.Node): boolean {
  return hasTag(node, 'internal');
}

/** The implementation of an overloaded function has no docstring, and so does not count. */
function isTagged(symbols: readonly ts.Symbol[], name: string): boolean {
  const described = symbols
    .flatMap(({ declarations = [] }) => declarations)
    .filter((one) => ts.getJSDocCommentsAndTags(one).length > 0 && !isInternal(one));
  return described.length > 0 && described.every((one) => hasTag(one, name));
}

function isDescribed(name: string, member: ts.Node): boolean {
  const docstringOf = (node: ts.Node): string | undefined => ts.getJSDocCommentsAndTags(node).at(-1)?.getText();
  const above: ts.Node[] = [ownerOf(member)];
  member.parent.forEachChild((sibling) => {
    if (sibling.pos < member.pos) above.push(sibling);
  });
  const nearest = above.map(docstringOf).findLast((text) => text !== undefined) ?? '';
  return docstringOf(member) !== undefined || nearest.includes(`\`${name}\``);
}

function isInSource(node: ts.Node): boolean {
  return !node.getSourceFile().isDeclarationFile;
}

/** The top-level declaration that contains the node, or the one that merges with such a declaration. */
function ownerOf(node: ts.Node): ts.Declaration {
  return ts.findAncestor(node, ({ parent }) => ts.isSourceFile(parent) || ts.isModuleBlock(parent)) as ts.Declaration;
}
