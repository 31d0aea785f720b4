/** Copies an event's data when it is sent. The app may change its objects before hearsay or an operator reads them. */
import { copyPlain } from '../../marks/deep-copy.ts';
import { kindOf } from '../../marks/payload-cbor-encoder.ts';
import { validate, type Schema } from '../../marks/schema-validation.ts';
import { hasFields } from './plain-fields.ts';

type Fields = Record<string, unknown>;

/** The instance that each copy stands for. */
const originals = new WeakMap<object, object>();
/** The prototype of the copies of a class's instances, by the class's own. */
const prototypes = new WeakMap<object, object>();

/**
 * Of an instance of a class, it copies the fields that the schema declares. Any other instance stays the same object:
 * it may be as large as a socket, and `outgoing` may convert it by its identity.
 */
export function snapshotOf(data: unknown, schema: Schema | undefined): unknown {
  let hasInstance = false;
  const copy = copyPlain(data, () => (hasInstance = true));
  const checked = hasInstance && schema !== undefined ? validate(schema, copy) : undefined;
  return checked?.ok === true ? withDeclaredCopied(copy, checked.value) : copy;
}

/** @param output what the schema makes of `data` */
function withDeclaredCopied(data: unknown, output: unknown): unknown {
  if (data === output) return data;
  if (Array.isArray(data) && Array.isArray(output)) return data.map((item, at) => withDeclaredCopied(item, output[at]));
  if (!hasFields(data) || !hasFields(output)) return data;
  const [given, made] = [data as Fields, output as Fields];
  const isInstance = kindOf(data) !== 'an object';
  const copy = isInstance ? copyOfInstance(given) : { ...given };
  for (const key of Object.keys(made)) {
    if (!(key in given)) continue;
    const value = withDeclaredCopied(isInstance ? copyPlain(given[key]) : given[key], made[key]);
    const enumerable = Object.prototype.propertyIsEnumerable.call(given, key);
    Object.defineProperty(copy, key, { value, enumerable, writable: true, configurable: true });
  }
  return copy;
}

/** A shallow copy that is still an instance of its class, so `outgoing` can call its methods. */
function copyOfInstance(instance: object): object {
  const original = originals.get(instance) ?? instance;
  const copy = Object.create(prototypeFor(Object.getPrototypeOf(original) as object)) as object;
  for (const key of Reflect.ownKeys(instance))
    Object.defineProperty(copy, key, { ...Object.getOwnPropertyDescriptor(instance, key), configurable: true });
  originals.set(copy, original);
  return copy;
}

function prototypeFor(prototype: object): object {
  const made =
    prototypes.get(prototype) ??
    new Proxy(Object.create(prototype) as object, {
      get(_, key, copy: object): unknown {
        const member = onCopyOrOriginal(copy, (self) => Reflect.get(prototype, key, self) as unknown);
        if (typeof member !== 'function' || key === 'constructor') return member;
        return (...given: unknown[]) => onCopyOrOriginal(copy, (self) => Reflect.apply(member, self, given) as unknown);
      },
    });
  prototypes.set(prototype, made);
  return made;
}

/** No copy has the private fields of its original, and reading one throws a TypeError. */
function onCopyOrOriginal(copy: object, use: (self: object) => unknown): unknown {
  try {
    return use(copy);
  } catch (error) {
    const original = originals.get(copy);
    if (original === undefined || (error as Error | undefined)?.name !== 'TypeError') throw error;
    return use(original);
  }
}
