/** A zod schema with a fallback value, for a field whose corruption must not invalidate the message around it. */
import * as z from 'zod/mini';

/** Parses as `schema` does, or gives `fallback`. `z.catch` would keep every utility of zod: 2 KB of gzip per page. */
export function orElse<T extends z.ZodMiniType>(schema: T, fallback: z.output<T>): z.ZodMiniCatch<T> {
  return new z.ZodMiniCatch({ type: 'catch', innerType: schema, catchValue: () => fallback }) as z.ZodMiniCatch<T>;
}
