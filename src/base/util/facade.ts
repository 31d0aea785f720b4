/** Shows of an object only what its type names. Whatever else a room needs of it stays out of an app's way. */
const facades = new WeakMap<object, object>();
const implementations = new WeakMap<object, object>();

/**
 * @param names all members of the type, which the compiler checks
 * @returns always the same object for `inside`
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

/** @returns another face of the same inside, with these members in place of its own */
export function variantOf<Type extends object>(facade: Type, members: Partial<Type>): Type {
  const variant = Object.defineProperties({}, Object.getOwnPropertyDescriptors(facade)) as Type;
  implementations.set(variant, implementationOf(facade));
  return Object.assign(variant, members);
}

/** @returns what is behind a face, or the object itself if it has none */
export function implementationOf(facade: object): object {
  return implementations.get(facade) ?? facade;
}
