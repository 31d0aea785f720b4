/** Encodes and decodes the app's data inside versions and replies, and the rumors that carry those. */
import type { Bowl, Mark } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { hostOf } from '../../base/wrapper-host.ts';
import { chooseAudience, droppedReaders } from '../../marks/audience.ts';
import { refuseUnreadable } from '../../marks/check-as-received.ts';
import {
  claimedAuthor,
  defineMarks,
  encodeChecked,
  prefixBytesOf,
  signedBody,
  type MarkCodec,
  type RuledMark,
} from '../../marks/define-marks.ts';
import type { ItemAudience, ItemKey } from '../../marks/item-types.ts';
import { isItemKey, MAX_KEY_BYTES, MAX_TTL_MS, VERSION_SUFFIX } from '../../marks/keyed-marks.ts';
import { dataIn, encodePayload, viewBytes } from '../../marks/payload-cbor-codec.ts';
import { kindOf } from '../../marks/payload-cbor-encoder.ts';
import { refusalOf } from '../../marks/refusal.ts';
import { validate } from '../../marks/schema-validation.ts';
import { encodeRumor, parseRumor, rumorId, type WireRumor } from '../../marks/rumor-format.ts';
import { withUndeclaredFields } from '../../marks/with-undeclared-fields.ts';
import { badAudience } from '../../wrapper/effects/chosen-audience.ts';
import { SKEW_MS, type Encoded } from './core/item-context.ts';
import type { Candidate } from './core/item-store.ts';
import type { Draft } from './core/own-items.ts';
import {
  isTrueHead,
  isTrueVersion,
  parseHead,
  parseVersion,
  headProofOf,
  bodyProofOf,
  VERSION_BYTES,
  type Head,
  type Proof,
  type Origin,
  type Scope,
  type Version,
} from './format/item-format.ts';
import { REPLY_RUMOR, TOMBSTONE_RUMOR } from './format/item-names.ts';
import { MAX_REPLY_PAYLOAD_BYTES, parseReply, type SealedReply } from './format/reply-format.ts';

export type Parsed =
  /** `refusal` says why the schema refuses the data. */
  | { readonly type: 'version'; readonly candidate: Candidate; readonly data: unknown; readonly refusal?: string }
  | { readonly type: 'head'; readonly head: Head }
  | { readonly type: 'reply'; readonly reply: SealedReply };

/** The longest CBOR head of a byte string. */
const BYTES_HEAD = 5;

export class ItemCodec {
  readonly scope: Scope;
  readonly #rules: ReadonlyMap<Mark, RuledMark>;
  /** The app's schemas without signatures or nonces. */
  readonly #plain: MarkCodec;
  /** Each of these marks carries one byte string. */
  readonly #wire: MarkCodec;
  /** Reads a signed version also of an unsigned mark, which a later version of the app may sign. */
  readonly #signed: MarkCodec;
  readonly #node: Pick<Bowl, 'our' | 'sign' | 'limits'>;

  constructor(rules: ReadonlyMap<Mark, RuledMark>, bowl: Bowl) {
    const { agent, our, sign, limits } = bowl;
    const schema = (bytes: unknown): unknown => bytes;
    const keyed = [...rules].filter(([, { key }]) => key !== undefined);
    const versions = keyed.map(([mark, { signed }]) => [mark + VERSION_SUFFIX, { schema, ...(signed && { signed }) }]);
    this.scope = [hostOf(bowl).network, agent];
    this.#rules = rules;
    this.#plain = defineMarks(Object.fromEntries([...rules].map(([mark, rule]) => [mark, rule.schema])));
    this.#wire = defineMarks(Object.fromEntries([...versions, [TOMBSTONE_RUMOR, schema], [REPLY_RUMOR, schema]]));
    const signedRule = { schema, signed: true } as const;
    this.#signed = defineMarks(Object.fromEntries(keyed.map(([mark]) => [mark + VERSION_SUFFIX, signedRule])));
    this.#node = { our, sign, limits };
  }

  get longestTtlMs(): number {
    return Math.max(...[...this.#rules.values()].map(({ key, ttlMs = 0 }) => (key === undefined ? 0 : ttlMs)));
  }

  ruleOf(mark: Mark): RuledMark | undefined {
    return this.#rules.get(mark);
  }

  isKeyed(mark: Mark): boolean {
    return this.#rules.get(mark)?.key !== undefined;
  }

  /** Whether a rumor's mark belongs to items. */
  isOnWire(mark: Mark): boolean {
    return this.#wire.has(mark) || this.isKeyed(mark);
  }

  /** @throws HearsayError `HEARSAY_UNKNOWN_MARK` */
  expectMark(mark: Mark, isKeyed: boolean): void {
    if (this.#rules.has(mark) && this.isKeyed(mark) === isKeyed) return;
    const marks = [...this.#rules.keys()].filter((one) => this.isKeyed(one) === isKeyed).join(', ') || 'none';
    const rule = `to be a mark ${isKeyed ? 'with' : 'without'} \`key\` (${marks})`;
    throw new HearsayError('HEARSAY_UNKNOWN_MARK', { field: 'mark', rule, value: mark });
  }

  /**
   * @param storedUnder gives the rumor of the version that the draft replaces
   * @throws HearsayError as `MarkCodec.encode` does, and `HEARSAY_BAD_DATA` for data without a key or an audience
   */
  draft(
    mark: Mark,
    data: unknown,
    hops: number | undefined,
    storedUnder: (key: ItemKey) => Uint8Array | undefined,
  ): Draft {
    const { key: field, ttlMs = 0, signed } = this.#rules.get(mark) ?? {};
    const overhead = prefixBytesOf(this.#wire, mark + VERSION_SUFFIX) + BYTES_HEAD + VERSION_BYTES;
    const maxBytes = this.#node.limits.maxPayloadBytes - overhead;
    const declared = this.#encodePlain(mark, this.#withKey(mark, data), maxBytes);
    const output = this.decode(mark, declared)?.data;
    const key = this.keyIn(mark, output);
    if (key !== undefined) {
      const audience = this.#audienceOf(mark, output, data);
      const payload = this.#withUndeclared(mark, declared, storedUnder(key), maxBytes);
      const audienceIn = (rumor: Uint8Array): ItemAudience | undefined => this.#storedAudience(mark, rumor);
      return { mark, key, payload, ttlMs, isSigned: signed === true, hops, audience, audienceIn };
    }
    const rule = `to be a number, or a string of at most ${MAX_KEY_BYTES} bytes, since it is the \`key\` of \`${mark}\``;
    const value = kindOf(Reflect.get(Object(data), String(field)));
    throw new HearsayError('HEARSAY_BAD_DATA', { field: `data.${field}`, rule, value });
  }

  /** A later version of the app, on another device, may have given the item further fields. */
  #withUndeclared(mark: Mark, payload: Uint8Array, rumor: Uint8Array | undefined, maxBytes: number): Uint8Array {
    const stored = rumor && this.versionIn(rumor)?.payload;
    const schema = this.#rules.get(mark)?.schema;
    if (stored === undefined || schema === undefined) return payload;
    const edit = dataIn(payload);
    try {
      const whole = withUndeclaredFields(schema, edit, dataIn(stored));
      return whole === edit ? payload : encodePayload(whole, maxBytes);
    } catch (error) {
      throw refusalOf(mark, error, 'limits.maxPayloadBytes');
    }
  }

  /** Adds a key that the schema generates, since each parse would make another. */
  #withKey(mark: Mark, data: unknown): unknown {
    const rule = this.#rules.get(mark);
    if (rule?.key === undefined || kindOf(data) !== 'an object' || this.keyIn(mark, data) !== undefined) return data;
    const keyOf = (input: unknown): ItemKey | undefined => {
      const parsed = validate(rule.schema, input);
      return parsed.ok ? this.keyIn(mark, parsed.value) : undefined;
    };
    const key = keyOf(data);
    const pinned = { ...(data as object), [rule.key]: key };
    return key !== undefined && keyOf(pinned) === key ? pinned : data;
  }

  /** @throws HearsayError as `MarkCodec.encode` does */
  replyPayload(mark: Mark, data: unknown): Uint8Array {
    this.expectMark(mark, false);
    return this.#encodePlain(mark, data, MAX_REPLY_PAYLOAD_BYTES);
  }

  #encodePlain(mark: Mark, data: unknown, maxBytes: number): Uint8Array {
    return encodeChecked(this.#plain, mark, data, maxBytes, undefined, refuseUnreadable);
  }

  /** `undefined` unless the payload fits the schema of this version of the app. */
  decode(mark: Mark, payload: Uint8Array): { readonly data: unknown } | undefined {
    const found = this.#plain.decode(mark, payload);
    return found.verdict === 'valid' ? found : undefined;
  }

  /** Decodes the data in a stored rumor, whose signatures were verified when it came. */
  decodeStored({ mark, by }: Origin, bytes: Uint8Array): { readonly data: unknown } | undefined {
    const rumor = parseRumor(bytes, Infinity);
    if (typeof rumor === 'string' || this.lacksSignature({ mark, by })) return undefined;
    const version = contentOf(rumor);
    return version && this.decode(mark, version.subarray(VERSION_BYTES));
  }

  /** A later version of the app may require signatures. */
  lacksSignature({ mark, by }: Origin): boolean {
    return by === undefined && this.#rules.get(mark)?.signed === true;
  }

  versionIn(bytes: Uint8Array): Version | undefined {
    const rumor = parseRumor(bytes, Infinity);
    return typeof rumor === 'string' ? undefined : parseVersion(contentOf(rumor));
  }

  /** @param mark a keyed mark for a version, or that of a tombstone or a reply */
  encode(mark: Mark, content: Uint8Array): Encoded {
    return this.#rumorOf(this.#wire, this.isKeyed(mark) ? mark + VERSION_SUFFIX : mark, content);
  }

  reissue({ mark, by }: Origin, version: Uint8Array): Encoded {
    const rule: RuledMark = { schema: (bytes: unknown) => bytes, ...(by !== undefined && { signed: true }) };
    return this.#rumorOf(defineMarks({ [mark + VERSION_SUFFIX]: rule }), mark + VERSION_SUFFIX, version);
  }

  #rumorOf(wire: MarkCodec, onWire: Mark, content: Uint8Array): Encoded {
    const { bytes, payload } = encodeRumor(onWire, wire.encode(onWire, content, Infinity, this.#node));
    return { id: rumorId(this.scope[1], onWire, payload), bytes };
  }

  /** Never throws. @returns the rumor's verified content, or why it is invalid */
  parse(rumor: WireRumor, nowMs: number): Parsed | string {
    if (this.isKeyed(rumor.mark)) return 'not-an-item';
    const isSigned = this.#signed.has(rumor.mark) && claimedAuthor(rumor.payload) !== undefined;
    const found = (isSigned ? this.#signed : this.#wire).decode(rumor.mark, rumor.payload, this.scope[1]);
    if (found.verdict !== 'valid') return found.verdict === 'invalid' ? found.reason : 'unknown-mark';
    if (rumor.mark === REPLY_RUMOR) {
      const reply = parseReply(found.data);
      return reply === undefined ? 'bad-reply' : { type: 'reply', reply };
    }
    if (rumor.mark !== TOMBSTONE_RUMOR) return this.#parseVersion(rumor, found.data, found.by, nowMs);
    const head = parseHead(found.data);
    return head !== undefined && isTrueHead(this.scope, head) ? { type: 'head', head } : 'bad-head';
  }

  /** The verified version in a rumor's bytes. Never throws. */
  candidateIn(bytes: Uint8Array, nowMs: number): Candidate | undefined {
    const rumor = parseRumor(bytes, Infinity);
    const parsed = typeof rumor === 'string' ? rumor : this.parse(rumor, nowMs);
    return typeof parsed !== 'string' && parsed.type === 'version' ? parsed.candidate : undefined;
  }

  /** The signatures inside a payload that {@link parse} will verify. Never throws. */
  proofsIn(onWire: Mark, payload: Uint8Array): readonly Proof[] {
    if (!this.#wire.has(onWire) || onWire === REPLY_RUMOR) return [];
    const content = contentOf({ payload });
    const head = parseHead(content);
    const version = parseVersion(content);
    if (version === undefined) return head === undefined ? [] : [headProofOf(this.scope, head)];
    const origin = { mark: onWire.slice(0, -VERSION_SUFFIX.length), by: claimedAuthor(payload) };
    return [headProofOf(this.scope, version.head), bodyProofOf(this.scope, origin, version)];
  }

  /** The verified head in a version's rumor, also of a mark that the app does not know. Never throws. */
  headIn(bytes: Uint8Array): Head | undefined {
    const rumor = parseRumor(bytes, Infinity);
    if (typeof rumor === 'string' || !rumor.mark.endsWith(VERSION_SUFFIX)) return undefined;
    const head = parseVersion(contentOf(rumor))?.head;
    return head !== undefined && isTrueHead(this.scope, head) ? head : undefined;
  }

  #parseVersion(rumor: WireRumor, content: unknown, by: PeerId | undefined, nowMs: number): Parsed | string {
    const mark = rumor.mark.slice(0, -VERSION_SUFFIX.length);
    const version = parseVersion(content);
    if (version === undefined) return 'bad-version';
    if (version.expires > nowMs + MAX_TTL_MS + SKEW_MS) return 'outlasts-ttl';
    if (!isTrueVersion(this.scope, { mark, by }, version)) return 'bad-signature';
    // The rumor is a view of a frame, which is overwritten.
    const copy = { id: rumorId(this.scope[1], rumor.mark, rumor.payload), bytes: new Uint8Array(rumor.bytes) };
    const found = this.#plain.decode(mark, version.payload);
    const key = found.verdict === 'valid' ? this.keyIn(mark, found.data) : undefined;
    const parsed = { type: 'version', candidate: { version, rumor: copy, mark, key, by }, data: found.data } as const;
    return key === undefined ? { ...parsed, refusal: found.verdict === 'invalid' ? found.reason : 'no-key' } : parsed;
  }

  /** @param output what the schema has made of `given` */
  #audienceOf(mark: Mark, output: unknown, given: unknown): ItemAudience | undefined {
    const choose = this.#rules.get(mark)?.audience;
    if (choose === undefined) return undefined;
    const { audience, hasUndefinedTo } = chooseAudience(mark, choose, output);
    const dropped = audience.to === undefined ? droppedReaders(mark, choose, output, given) : undefined;
    if (dropped !== undefined) throw dropped;
    if (hasUndefinedTo) throw badAudience(mark, 'return a list in `to`, or `{}` for everybody', undefined);
    return audience;
  }

  #storedAudience(mark: Mark, rumor: Uint8Array): ItemAudience | undefined {
    const version = this.versionIn(rumor);
    const found = version && this.decode(mark, version.payload);
    try {
      return found && this.#audienceOf(mark, found.data, found.data);
    } catch {
      // Data from before the function may lack the field that it reads.
      return undefined;
    }
  }

  keyIn(mark: Mark, data: unknown): ItemKey | undefined {
    const key: unknown =
      typeof data === 'object' && data !== null && Reflect.get(data, this.#rules.get(mark)?.key ?? '');
    return isItemKey(key) ? key : undefined;
  }
}

function contentOf({ payload }: Pick<WireRumor, 'payload'>): Uint8Array | undefined {
  return viewBytes(claimedAuthor(payload) === undefined ? payload : signedBody(payload));
}
