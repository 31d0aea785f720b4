/** Remembers the plain data from which a schema has made a received value. Only those can be saved in every case. */
const inputs = new WeakMap<object, unknown>();

export function noteSchemaInput(output: unknown, input: unknown): void {
  if (typeof output === 'object' && output !== null && output !== input) inputs.set(output, input);
}

/** `undefined` unless a schema has returned this very object. */
export function schemaInputOf(output: unknown): unknown {
  return inputs.get(output as object);
}
