/**
 * zod's synchronous parse drops the promise of an asynchronous check. If a peer's data reach such a check and it
 * rejects, Node ends the process. zod has no hook for this, and hides its checks in closures. So this file wraps the
 * functions in a schema's definition, for zod 3 and 4. Outside {@link parseSynchronously} they behave as before.
 */

export interface ZodSchema {
  safeParse(value: unknown): { success: boolean; data?: unknown; error?: { issues: readonly never[] } };
}

type Fields = Readonly<Record<string, unknown>>;

/** The fields of a definition that hold schemas or checks. Others are not read: `defaultValue` runs the app's code. */
const CHILDREN =
  'checks innerType schema type element items rest options left right in out keyType valueType catchall'.split(' ');
/** The most parts in one walk, since a lazy schema can make new ones for ever (our choice). */
const MAX_PARTS = 10_000;
const guarded = new WeakSet<object>();
let depth = 0;

/** Runs `safeParse`. @throws what a check throws, and an error like zod's own if a check answers with a promise */
export function parseSynchronously(schema: ZodSchema, value: unknown): ReturnType<ZodSchema['safeParse']> {
  if (!guarded.has(schema)) guard(schema);
  depth += 1;
  try {
    return schema.safeParse(value);
  } finally {
    depth -= 1;
  }
}

function guard(schema: unknown): void {
  const parts = [schema];
  for (let at = 0; at < Math.min(parts.length, MAX_PARTS); at += 1) {
    const part = parts[at];
    if (typeof part !== 'object' || part === null || guarded.has(part)) continue;
    guarded.add(part);
    try {
      parts.push(...guardPart(part as Fields));
    } catch {
      // A lazy part cannot be made yet. The parse reports that if the data reach it.
    }
  }
}

/** @returns its children */
function guardPart(part: Fields): readonly unknown[] {
  const v4 = part['_zod'] as Fields | undefined;
  const definition = (v4?.['def'] ?? part['_def'] ?? {}) as Fields;
  if (definition['check'] === 'custom') wrap(v4, 'check', refusePromise);
  for (const name of ['transform', 'reverseTransform']) wrap(definition, name, refusePromise);
  for (const name of ['refinement', 'transform']) wrap(definition['effect'], name, refusePromise);
  // zod 3 makes a lazy schema anew for each parse, and zod 4 keeps the first.
  if (v4 === undefined) wrap(definition, 'getter', guard);
  const lazy = definition['type'] === 'lazy' ? v4?.['innerType'] : undefined;
  const shape = 'shape' in definition ? Object.values(part['shape'] ?? definition['shape'] ?? {}) : [];
  return [lazy, shape, ...CHILDREN.map((name) => definition[name])].flat();
}

function wrap(owner: unknown, name: string, inspect: (result: unknown) => void): void {
  const inner = (owner as Fields | undefined)?.[name];
  if (typeof inner !== 'function') return;
  Reflect.set(owner as object, name, function (this: unknown, ...given: unknown[]): unknown {
    const result: unknown = Reflect.apply(inner, this, given);
    inspect(result);
    return result;
  });
}

/** Throws, since zod would otherwise derive further promises from this one. */
function refusePromise(result: unknown): void {
  if (depth === 0 || !(result instanceof Promise)) return;
  result.catch(() => undefined);
  throw new Error('Encountered Promise during synchronous parse');
}
