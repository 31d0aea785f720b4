/**
 * A call of a replicated method of an object under `withGossip`: its payload on the wire, and its position in the total
 * order of calls.
 *
 * A call travels as a rumor whose mark is the method's name. Its payload is the map `{ count, nonce, data }`. The
 * caller signs it, as for a mark declared `signed`, unless proxy passing (`pass`) is on to hide the author. `data` is
 * the method's argument, and `nonce` gives otherwise equal calls different rumor ids. Calls are ordered by `count`, a
 * hybrid logical timestamp, and the rumor's id breaks ties. A negative `nonce` marks an atomic call, which has no
 * effect if it throws.
 */
import type { Bowl, Mark } from '../../../base/agent.ts';
import { expect, HearsayError } from '../../../base/errors.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { refuseUnreadable } from '../../../marks/check-as-received.ts';
import {
  claimedAuthor,
  defineMarks,
  encodeChecked,
  signedBody,
  type MarkCodec,
  type MarkVerdict,
} from '../../../marks/define-marks.ts';
import { copyData, decodePayload } from '../../../marks/payload-cbor-codec.ts';
import { UNDONE_MARK } from '../../../marks/reserved-paths.ts';
import { validate, type Schema } from '../../../marks/schema-validation.ts';

/** A call's position in the total order: its Lamport timestamp, then its id. */
export interface CallPosition {
  readonly count: number;
  readonly id: string;
}

/** A call of one of the object's replicated methods, in the form in which the object's call log stores it. */
export interface Call {
  readonly count: number;
  readonly id: RumorId;
  readonly method: Mark;
  /** The payload as on the wire, so that the call can be sent to a new subscriber with its author's signature. */
  readonly payload: Uint8Array;
  /** The call's author, proven by a signature. Absent if the author had proxy passing on, and so did not sign. */
  readonly by?: PeerId;
  /** Under `pinAudience`, the key of the people to whom the call may be offered. */
  readonly audience?: string;
  /**
   * Set if this device made the call while its hop limit was 0, which keeps calls local. Such a call is never sent to a
   * later subscriber, not even by a device that was restored from this one's backup.
   */
  readonly isLocal?: true;
}

/** A method call as the data of a rumor, passed in both directions between the object's agent and `withGossip`. */
export interface CallMessage {
  readonly count: number;
  readonly payload: Uint8Array;
  /** The method's argument, for the app's streams. */
  readonly data?: unknown;
}

interface Body {
  readonly count: number;
  /** Gives two calls different rumor ids even if they have the same Lamport timestamp and the same argument. */
  readonly nonce: number;
  readonly data: unknown;
  /** The first half of the id of this device's previous call. See linked-calls.ts. */
  readonly previous?: Uint8Array;
}

/** Sorts calls into the order in which every node applies them. */
export function byOrder(a: CallPosition, b: CallPosition): number {
  return a.count - b.count || (a.id < b.id ? -1 : a.id > b.id ? 1 : 0);
}

/**
 * Encodes and decodes the method calls of an object under `withGossip`. It reads both signed and unsigned calls,
 * because a node signs its calls only while proxy passing is off, and each node chooses that for itself.
 */
export class CallCodec implements MarkCodec {
  readonly #schemas: ReadonlyMap<Mark, Schema>;
  readonly #signed: MarkCodec;
  readonly #unsigned: MarkCodec;
  readonly #needsAuthor: boolean;
  readonly #marksAtomic: boolean;
  /** Decoded bodies, for as long as the log keeps their calls in RAM. */
  readonly #bodies = new WeakMap<Call, Body>();

  /**
   * @param needsAuthor whether unsigned calls are invalid
   * @param marksAtomic whether own calls are marked as atomic
   */
  constructor(ofMethods: ReadonlyMap<Mark, Schema>, needsAuthor: boolean, marksAtomic = false) {
    const schemas = new Map(ofMethods).set(UNDONE_MARK, () => null);
    const bodies = [...schemas].map(([method, schema]) => [method, bodySchema(schema)] as const);
    this.#schemas = schemas;
    this.#signed = defineMarks(Object.fromEntries(bodies.map(([name, schema]) => [name, { schema, signed: true }])));
    this.#unsigned = defineMarks(Object.fromEntries(bodies));
    this.#needsAuthor = needsAuthor;
    this.#marksAtomic = marksAtomic;
  }

  has(mark: Mark): boolean {
    return this.#schemas.has(mark);
  }

  /**
   * Validates and encodes a local call.
   * @throws HearsayError as {@link MarkCodec.encode}
   */
  payloadOf(
    method: Mark,
    count: number,
    data: unknown,
    isSigned: boolean,
    bowl: Bowl,
    previous?: Uint8Array,
  ): Uint8Array {
    const drawn = bowl.random.below(2 ** 21) * 2 ** 32 + bowl.random.below(2 ** 32);
    const nonce = this.#marksAtomic ? -Math.max(1, drawn) : drawn;
    const marks = isSigned ? this.#signed : this.#unsigned;
    const encode = (body: Body): Uint8Array =>
      encodeChecked(marks, method, body, bowl.limits.maxPayloadBytes, bowl, refuseUnreadable);
    try {
      if (previous !== undefined) return encode({ count, nonce, data, previous });
    } catch (error) {
      // A link must not make a call too large.
      if (!(error instanceof HearsayError && error.code === 'HEARSAY_TOO_LARGE')) throw error;
    }
    return encode({ count, nonce, data });
  }

  /** Returns the payload that the agent already encoded with {@link payloadOf}, since its log stores the same bytes. */
  encode(mark: Mark, message: unknown): Uint8Array {
    const { payload } = (message ?? {}) as Partial<CallMessage>;
    expect(isBytes(payload), 'mark', 'to be published with `app.call`', mark);
    return payload;
  }

  decode(mark: Mark, payload: Uint8Array, agent?: string): MarkVerdict {
    const isSigned = this.#needsAuthor || claimedAuthor(payload) !== undefined;
    const found = (isSigned ? this.#signed : this.#unsigned).decode(mark, payload, agent);
    if (found.verdict !== 'valid') return found;
    const { count, data } = found.data as Body;
    // `payload` is part of a frame, which is overwritten after this call.
    return { ...found, data: { count, data, payload: new Uint8Array(payload) } satisfies CallMessage };
  }

  /**
   * The argument of a stored call. It is a new copy each time, so a method may keep and change it.
   * @throws Error if this version of the app no longer accepts the call
   */
  argumentOf(call: Call): unknown {
    const { method, by } = call;
    const schema = this.#schemas.get(method);
    if (schema === undefined) throw new Error(`\`${method}\` is not among \`methods\`.`);
    if (this.#needsAuthor && by === undefined) throw new Error(`This call of \`${method}\` has no author for \`by\`.`);
    return checked(schema, copyData(this.#bodyOf(call).data));
  }

  /** Call it after {@link argumentOf} has succeeded. */
  isAtomic(call: Call): boolean {
    return this.#bodyOf(call).nonce < 0;
  }

  #bodyOf(call: Call): Body {
    const body = this.#bodies.get(call) ?? bodyOf(call);
    this.#bodies.set(call, body);
    return body;
  }
}

function bodyOf({ method, payload, by }: Call): Body {
  const decoded = decodePayload(by === undefined ? payload : signedBody(payload));
  if (!decoded.ok) throw new Error(`This call of \`${method}\` cannot be decoded.`);
  return (Array.isArray(decoded.value) ? decoded.value[2] : decoded.value) as Body;
}

function bodySchema(argument: Schema): Schema {
  return (given): Body => {
    const { count, nonce, data, previous } = (given ?? {}) as Body;
    if (!Number.isSafeInteger(count) || count < 1 || !Number.isSafeInteger(nonce)) throw new Error('not a call');
    const output = checked(argument, data);
    return isBytes(previous) ? { count, nonce, data: output, previous } : { count, nonce, data: output };
  };
}

/**
 * @returns the schema's output
 * @throws Error with the schema's reason
 */
export function checked(schema: Schema, data: unknown): unknown {
  const result = validate(schema, data);
  if (!result.ok) throw new Error(result.reason);
  return result.value;
}
