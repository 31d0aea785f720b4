/** A zod schema for a tuple, with less code than `z.tuple`. */
import * as z from 'zod/mini';

/** Parses as `z.tuple(items)` does. Use `tupleOf` in its place, because `z.tuple` costs each page 0.5 KB with gzip. */
export function tupleOf<const Items extends readonly z.ZodMiniType[]>(
  ...items: Items
): z.ZodMiniType<{ -readonly [I in keyof Items]: z.output<Items[I]> }, unknown> {
  const byIndex = z.pipe(
    z.custom<readonly unknown[]>((value) => Array.isArray(value) && value.length === items.length),
    z.transform((all) => Object.fromEntries(all.entries())),
  );
  const checked = z.pipe(byIndex, z.object(Object.fromEntries(items.entries())));
  return z.pipe(
    checked,
    z.transform((all) => Object.values(all)),
  ) as never;
}
