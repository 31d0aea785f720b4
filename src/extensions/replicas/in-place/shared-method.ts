/** One method under `inPlace`: its arguments on the wire, and its place on the object. */
import { expect } from '../../../base/errors.ts';
import { isMark } from '../../../marks/name-validation.ts';
import { isSchema, type Schema } from '../../../marks/schema-validation.ts';
import { checkToSend } from '../../../marks/strip-undeclared-fields.ts';
import { checkedFiles } from '../layer/named-files.ts';
import { decode, encode, Invalid, need, parse } from '../layer/values.ts';
import { checked } from '../object/call-codec.ts';
import { expectReplaceable, replaceMethod, type Method, type Replacement } from '../../../wrapper/replace-method.ts';
import { isArgs } from '../../../wrapper/args.ts';

/** The data of a call. See docs/protocol/state.md. */
export interface CallData {
  readonly id: string;
  readonly args: string;
  /** With the option `digest`: hashes of the author's history and state after the call. */
  readonly digest?: readonly [history: string, state: string];
}

export class SharedMethod {
  readonly name: string;
  readonly mark: string;
  readonly schemas: readonly Schema[];
  readonly isVariadic: boolean;
  readonly #object: object;

  constructor(object: object, name: string, declared: unknown) {
    const [field, method] = [`methods.${name}`, Reflect.get(object, name) as unknown];
    expect(
      isMark(name) && isMark(`~~${name}`),
      field,
      'to have a name of 1 to 62 bytes that does not start with gossip-',
      name,
    );
    expect(typeof method === 'function', field, 'to name a method of the object', typeof method);
    expect(method.constructor.name === 'Function', field, 'to be synchronous for `inPlace`', method.constructor.name);
    expectReplaceable(object, name, field);
    expect(isArgs(declared) || isSchema(declared), field, 'to be a schema, or to come from `args`', typeof declared);
    [this.#object, this.name, this.mark, this.isVariadic] = [object, name, `~~${name}`, isArgs(declared)];
    this.schemas = isArgs(declared) ? declared.argumentSchemas : [declared];
  }

  replace(call: Method): Replacement {
    return replaceMethod(this.#object, this.name, (_original, _self, given) => call(...given));
  }

  /** Validates own arguments, and leaves out what their schemas drop. @throws Invalid */
  encode(given: readonly unknown[]): string {
    const sent = this.schemas.map((schema, at) => {
      const result = checkToSend(schema, given[at]);
      if (!result.ok) throw new Invalid(`Argument ${at + 1} does not fit its schema (${result.reason}).`);
      return result.toSend;
    });
    return argumentsText(sent);
  }

  /** The schemas' outputs, from a fresh copy. */
  decode(text: string): unknown[] {
    const given = argumentsIn(text);
    return withoutTrailing(this.schemas.map((schema, at) => checked(schema, given[at])));
  }

  /** The schema of the method's mark. */
  check(data: unknown): CallData {
    const { id, args, digest } = Object(data) as CallData;
    const isWord = (one: unknown): boolean => typeof one === 'string' && /^\S{1,32}$/.test(one);
    need(isWord(id) && typeof args === 'string', 'not a call');
    need(
      digest === undefined || (Array.isArray(digest) && digest.length === 2 && digest.every(isWord)),
      'not a digest',
    );
    this.decode(args);
    return { id, args, ...(digest && { digest }), ...checkedFiles(data) };
  }
}

export function argumentsText(given: readonly unknown[]): string {
  return JSON.stringify(encode(withoutTrailing(given), true));
}

export function argumentsIn(text: string): unknown[] {
  const given = decode(parse(text));
  need(Array.isArray(given), 'not a list of arguments');
  return given;
}

/** A method may count its arguments. */
function withoutTrailing(given: readonly unknown[]): unknown[] {
  return given.slice(0, given.findLastIndex((one) => one !== undefined) + 1);
}
