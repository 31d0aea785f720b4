/**
 * Every node and every replay parses a call's argument anew. So a value that a schema generates, such as a default id,
 * has to travel with the call, or the replicas diverge.
 */
import type { AgentEvent, Effect } from '../../../base/agent.ts';
import { copyPlain } from '../../../marks/deep-copy.ts';
import { compareOutputs } from '../../../marks/compare-outputs.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { MAX_DEPTH } from '../../../marks/payload-cbor-constants.ts';
import { isRecord } from '../../../marks/payload-cbor-encoder.ts';
import { validate, type Schema } from '../../../marks/schema-validation.ts';
import { eventEffect } from '../../../wrapper/effects/event-effects.ts';
import type { CheckedObject } from './options.ts';

export class GeneratedValues {
  readonly #schemas: ReadonlyMap<string, Schema>;
  /** Each method's first argument that its schema changed. Parsing it later exposes a schema that reads a clock. */
  readonly #samples = new Map<string, { readonly input: unknown; readonly output: unknown }>();
  readonly #unstable = new Set<string>();
  readonly #warnings: AgentEvent[] = [];
  readonly #encode: (data: unknown) => unknown;

  /** A layer's own schemas generate nothing. */
  constructor(
    { schemas, layer }: Pick<CheckedObject, 'schemas' | 'layer'>,
    encode = (data: unknown): unknown => encodePayload(data, Infinity),
  ) {
    this.#encode = encode;
    this.#schemas = layer === undefined ? schemas : new Map();
  }

  /** Returns the argument to send, with the values that its schema generated. An invalid one is returned as it is. */
  pin(method: string, given: unknown): unknown {
    const schema = this.#schemas.get(method);
    const parsed = schema && validate(schema, copyPlain(given));
    if (schema === undefined || parsed?.ok !== true || isSame(parsed.value, given)) return given;
    const output = parsed.value;
    const inputs = [withAdditions(given, output), given, output];
    const at = inputs.findIndex(
      (input) => (input === given || isSendable(input, this.#encode)) && yields(schema, input, output),
    );
    const sample = this.#samples.get(method);
    if (at === -1 || (sample !== undefined && !yields(schema, sample.input, sample.output))) this.#warn(method);
    else if (sample === undefined) this.#samples.set(method, { input: copyPlain(inputs[at]), output });
    return at === -1 ? given : copyPlain(inputs[at]);
  }

  /** Takes the `unstable-schema` events that are due: one for each method, once. */
  events(): readonly AgentEvent[] {
    return this.#warnings.splice(0);
  }

  warnings(): readonly Effect[] {
    return this.events().map(eventEffect);
  }

  #warn(method: string): void {
    if (this.#unstable.has(method)) return;
    this.#unstable.add(method);
    const reason = `The schema of \`${method}\` gives different outputs for one input, so the nodes diverge. Generate ids and times in the caller.`;
    this.#warnings.push({ name: 'unstable-schema', method, reason });
  }
}

/** The fields of `output`, each with its value in `given` if it has one there. */
function withAdditions(given: unknown, output: unknown, depth = 0): unknown {
  if (given === undefined) return output;
  if (depth > MAX_DEPTH) return given;
  if (Array.isArray(given) && Array.isArray(output))
    return output.map((item, at) => withAdditions(given[at], item, depth + 1));
  if (!isRecord(given) || !isRecord(output)) return given;
  return Object.fromEntries(Object.keys(output).map((key) => [key, withAdditions(given[key], output[key], depth + 1)]));
}

function yields(schema: Schema, input: unknown, output: unknown): boolean {
  const parsed = validate(schema, copyPlain(input));
  return parsed.ok && isSame(output, parsed.value);
}

function isSame(one: unknown, other: unknown): boolean {
  return compareOutputs(one, other, one) !== 'different';
}

function isSendable(data: unknown, encode: (data: unknown) => unknown): boolean {
  try {
    encode(data);
    return true;
  } catch {
    return false;
  }
}
