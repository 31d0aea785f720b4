/** Describes parameters by the values that they take, and derives the wrong calls of a function from that. */

/** One value of each type. No parameter that wants a number, a name or a list has a use for these. */
const ODD = {
  nothing: undefined,
  null: null,
  number: -1.5,
  text: '',
  flag: true,
  object: { odd: Symbol('odd') },
  list: [Symbol('odd')],
  function: () => undefined,
  symbol: Symbol('odd'),
  promise: Promise.resolve(),
};
type Odd = keyof typeof ODD;
const ALL = Object.keys(ODD) as Odd[];

export interface Parameter {
  /** Stands in this place while another argument is wrong. */
  readonly good: unknown;
  /** The odd values that are valid here. Every other one has to be refused. */
  readonly takes: readonly Odd[];
  /** Of an object of options. */
  readonly fields?: Readonly<Record<string, Parameter>>;
}

export const required = (good: unknown, ...takes: Odd[]): Parameter => ({ good, takes });
export const optional = (...takes: Odd[]): Parameter => required(undefined, 'nothing', ...takes);
export const anything: Parameter = optional(...ALL);
export const flag: Parameter = optional('flag');
/** Any value that a message can hold. */
export const payload: Parameter = required('hi', 'null', 'number', 'text', 'flag');

/** An object of options. It is required if one of its fields is. */
export function options(fields: Readonly<Record<string, Parameter>>, ...takes: Odd[]): Parameter {
  const given = Object.entries(fields).filter(([, { good }]) => good !== undefined);
  const good = Object.fromEntries(given.map(([name, field]) => [name, field.good]));
  return given.length === 0 ? { ...optional(...takes), fields } : { good, takes, fields };
}

/** Options whose unknown fields are ignored, since programs pass events and larger objects there. */
export const openOptions = (fields: Readonly<Record<string, Parameter>>): Parameter => options(fields, 'object');

/** @returns all lists of arguments with exactly one wrong value, each with a title */
export function wrongCalls(parameters: readonly Parameter[]): (readonly [string, unknown[]])[] {
  return parameters.flatMap((parameter, at) =>
    wrongValues(parameter).map(
      ([title, value]) => [`${at + 1}${title}`, parameters.map(({ good }, i) => (i === at ? value : good))] as const,
    ),
  );
}

function wrongValues({ good, takes, fields = {} }: Parameter): (readonly [string, unknown])[] {
  const own = ALL.filter((odd) => !takes.includes(odd)).map((odd) => [`: ${odd}`, ODD[odd]] as const);
  const inFields = Object.entries(fields).flatMap(([name, field]) =>
    wrongValues(field).map(([title, value]) => [`.${name}${title}`, { ...(good as object), [name]: value }] as const),
  );
  return [...own, ...inFields];
}

/** The names of all functions of an object, inherited ones included. Getters do not run. */
export function methodsOf(object: object): string[] {
  const names = new Set<string>();
  // Jest has another `Object` than Node's own modules, so the chain ends at the prototype that has none.
  const isBuiltIn = (one: object | null): boolean =>
    one === null || one === Function.prototype || Object.getPrototypeOf(one) === null;
  const chain = [object];
  while (!isBuiltIn(Reflect.getPrototypeOf(chain.at(-1)!))) chain.push(Reflect.getPrototypeOf(chain.at(-1)!)!);
  for (const [name, { value }] of chain.flatMap((one) => Object.entries(Object.getOwnPropertyDescriptors(one))))
    if (typeof value === 'function' && name !== 'constructor') names.add(name);
  return [...names].sort();
}
