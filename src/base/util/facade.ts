/** Shows of an object only what its type names. Whatever else a room needs of it stays out of an app's way. */
const faces = new WeakMap<object, object>();
const insides = new WeakMap<object, object>();

/**
 * @param names all members of the type, which the compiler checks
 * @returns always the same object for `inside`
 */
export function faceOf<Type extends object>(inside: Type, names: Readonly<Record<keyof Type, true>>): Type {
  const face = (faces.get(inside) ?? {}) as Type;
  if (faces.has(inside)) return face;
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
  faces.set(inside, face);
  insides.set(face, inside);
  return face;
}

/** @returns another face of the same inside, with these members in place of its own */
export function variantOf<Type extends object>(face: Type, members: Partial<Type>): Type {
  const variant = Object.defineProperties({}, Object.getOwnPropertyDescriptors(face)) as Type;
  insides.set(variant, insideOf(face));
  return Object.assign(variant, members);
}

/** @returns what is behind a face, or the object itself if it has none */
export function insideOf(face: object): object {
  return insides.get(face) ?? face;
}
