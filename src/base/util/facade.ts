/** Shows of an object only what its type names. Whatever else a room needs of it stays out of an app's way. */
const facades = new WeakMap<object, object>();
const implementations = new WeakMap<object, object>();

/**
 * @param names all members of the type, which the compiler checks
 * @returns always the same object for `inside`
 */
export function facadeOf<Type extends object>(inside: Type, names: Readonly<Record<keyof Type, true>>): Type {
  const face = (facades.get(inside) ?? {}) as Type;
  if (facades.has(inside)) return face;
  for (const name of Reflect.ownKeys(names) as (keyof Type)[]) {
    const value = inside[name];
    Object.defineProperty(face, name, {
      configurable: true,
      enumerable: typeof value !== 'function',
      ...(typeof value === 'function'
        ? { value: value.bind(inside) as unknown, writable: true }
        : { get: () => inside[name] }),
    });
  }
  facades.set(inside, face);
  implementations.set(face, inside);
  return face;
}

/** @returns another face of the same inside, with these members in place of its own */
export function variantOf<Type extends object>(face: Type, members: Partial<Type>): Type {
  const variant = Object.defineProperties({}, Object.getOwnPropertyDescriptors(face)) as Type;
  implementations.set(variant, implementationOf(face));
  return Object.assign(variant, members);
}

/** @returns what is behind a face, or the object itself if it has none */
export function implementationOf(face: object): object {
  return implementations.get(face) ?? face;
}
