// A plugin of TypeDoc. It lists the names of each module, and the members of each type, by their tier. The tag `@beta`
// decides first, then `@deprecated`, and then `@category`. An export without a tier fails the build.
import { Converter, ReflectionCategory, ReflectionKind } from 'typedoc';

const TIERS = {
  Basics: 'What an app among friends needs: a node, its friends, and `withGossip` around handlers or events.',
  Agents: 'Apps as agents, with marks, effects and saved state.',
  Networks: 'Topics, bridges, transports and identities.',
  Advanced: 'For wrappers of your own and for monitoring, and the helpers by which the compiler infers types.',
  Legacy: 'Earlier names, which keep working.',
  Beta: 'These belong to extensions.',
};
/** After TypeDoc has made its own categories. */
const LAST = -1_000;

const areBeta = (comments) => comments.length > 0 && comments.every((comment) => comment.hasModifier('@beta'));

/** An overloaded function has the tier of its first signature that names one. */
function ownTierOf(reflection) {
  const [own, ofSignatures] = [[reflection], reflection.getAllSignatures()].map((all) =>
    all.flatMap(({ comment }) => comment ?? []),
  );
  if (areBeta(own) || areBeta(ofSignatures)) return 'Beta';
  if (own.some((comment) => comment.getTag('@deprecated'))) return 'Legacy';
  return [...own, ...ofSignatures]
    .flatMap((comment) => comment.getTag('@category')?.content[0].text.trim() ?? [])
    .at(0);
}

/** The member in the type that declares it. */
function originOf(member) {
  // TypeDoc traces a member from the language's own types, such as `[asyncDispose]`, to any other type that has it.
  const base = member.name.startsWith('[') ? undefined : member.inheritedFrom?.reflection;
  return base?.isDeclaration() && base !== member ? originOf(base) : member;
}

function tierOf(given) {
  const reflection = given.isReference() ? given.getTargetReflectionDeep() : given;
  const origin = originOf(reflection);
  if (origin !== reflection && tierOf(origin) === 'Beta') return 'Beta';
  const isMember = !reflection.parent.kindOf(ReflectionKind.Module);
  return (
    ownTierOf(reflection) ?? (isMember && reflection.parent.isDeclaration() ? tierOf(reflection.parent) : undefined)
  );
}

function categoriesOf({ children }) {
  return Object.keys(TIERS)
    .map((title) => {
      const members = children.filter((child) => tierOf(child) === title);
      return Object.assign(new ReflectionCategory(title), { children: members.toSorted(valuesFirst) });
    })
    .filter((category) => category.children.length > 0);
}

const isType = (reflection) => reflection.kindOf([ReflectionKind.Interface, ReflectionKind.TypeAlias]);
const valuesFirst = (a, b) => isType(a) - isType(b) || a.name.localeCompare(b.name, 'en');

export function load(app) {
  const arrangeModule = (module) => {
    for (const { name } of module.children.filter((child) => !(tierOf(child) in TIERS)))
      app.logger.error(
        `${module.name}: ${name} has no tier. Give its docstring \`@beta\`, or \`@category\` with a tier.`,
      );
    module.categories = categoriesOf(module);
    for (const category of module.categories)
      category.description = [{ kind: 'text', text: module.name === 'hearsay' ? TIERS[category.title] : '' }];
  };
  const arrangeMembers = (type) => {
    const categories = categoriesOf(type);
    const isComplete = categories.flatMap(({ children }) => children).length === type.children.length;
    type.categories = categories.length > 1 && isComplete ? categories : undefined;
  };
  const arrange = ({ project }) => {
    for (const one of Object.values(project.reflections))
      if (one.isDeclaration() && one.children)
        (one.kindOf(ReflectionKind.Module) ? arrangeModule : arrangeMembers)(one);
  };
  app.converter.on(Converter.EVENT_RESOLVE_END, arrange, LAST);
}
