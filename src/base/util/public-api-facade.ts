/**
 * Facades: objects that expose only the members of a public type, so that apps cannot reach an object's internal API.
 */
const facades = new WeakMap<object, object>();
const implementations = new WeakMap<object, object>();

/**
 * Returns a facade for apps: an object that exposes only the public members of `implementation`. Each call for one
 * implementation returns the same facade.
 * @param names the names of the members to expose. The compiler checks that they are all members of `Type`
 */
export function facadeOf<Type extends object>(implementation: Type, names: Readonly<Record<keyof Type, true>>): Type {
  const facade = (facades.get(implementation) ?? {}) as Type;
  if (facades.has(implementation)) return facade;
  for (const name of Reflect.ownKeys(names) as (keyof Type)[]) {
    const value = implementation[name];
    Object.defineProperty(facade, name, {
      configurable: true,
      enumerable: typeof value !== 'function',
      ...(typeof value === 'function'
        ? { value: value.bind(implementation) as unknown, writable: true }
        : { get: () => implementation[name] }),
    });
  }
  facades.set(implementation, facade);
  implementations.set(facade, implementation);
  return facade;
}

/**
 * Copies a facade, which is an object that exposes only the public members of an internal object. The copy stands for
 * the same internal object, and has the given `members` in place of the original ones.
 */
export function variantOf<Type extends object>(facade: Type, members: Partial<Type>): Type {
  const variant = Object.defineProperties({}, Object.getOwnPropertyDescriptors(facade)) as Type;
  implementations.set(variant, implementationOf(facade));
  return Object.assign(variant, members);
}

/**
 * Takes a facade, which is an object that exposes only the public members of an internal object, and returns that
 * internal object. Any other object is returned as it is.
 */
export function implementationOf(facade: object): object {
  return implementations.get(facade) ?? facade;
}
