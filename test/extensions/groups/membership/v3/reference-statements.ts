/** Reads statements for reference.ts. Written from the section "Statements" of docs/protocol/membership.md alone. */
import { createHash } from 'node:crypto';
import { dataIn } from '../../../../../src/marks/payload-cbor-codec.ts';

/** The fields of all types together, with bytes in hex. A field that the type does not list is empty. */
export interface Statement {
  readonly id: string;
  readonly author: string;
  /** `unknown` for all unknown types. */
  readonly type: string;
  readonly place: string;
  readonly count: number;
  readonly device: string;
  readonly isOwn: boolean;
  readonly isKey: boolean;
  readonly after: number;
  readonly reign: string;
  readonly grant: string;
  readonly owner: string;
  readonly hash: string;
  readonly inviters: 'members' | 'admins';
  readonly admins: readonly string[];
  readonly keeps: readonly string[];
  readonly voids: readonly string[];
  readonly ends: readonly string[];
  readonly replaces: readonly string[];
  readonly last: number | readonly (readonly [device: string, position: number])[];
}

/** Returns `holds`. A test passes one that counts how often each rule of the page decided something. */
export type Rule = (name: string, holds: boolean) => boolean;

type Form = (value: unknown) => boolean;

const bytes: Form = (value) => value instanceof Uint8Array;
const id: Form = (value) => value instanceof Uint8Array && value.length === 32;
const grant: Form = (value) => value instanceof Uint8Array && (value.length === 32 || value.length === 0);
const number: Form = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const flag: Form = (value) => typeof value === 'boolean';
const inviters: Form = (value) => value === 'members' || value === 'admins';
const name: Form = (value) => typeof value === 'string' && Buffer.byteLength(value) <= 64;

function optional(form: Form): Form {
  return (value) => value === undefined || form(value);
}

function arrayOf(form: Form): Form {
  return (value) => Array.isArray(value) && value.every(form);
}

function numbered(form: Form): Form {
  return arrayOf((pair) => Array.isArray(pair) && pair.length === 2 && form(pair[0]) && number(pair[1]));
}

const [ids, grants, positions, knew, reign] = [arrayOf(id), arrayOf(grant), numbered(id), optional(number), grant];

const FIELDS = new Map<string, Record<string, Form>>(
  Object.entries({
    add: {
      device: id,
      isOwn: flag,
      name,
      reign,
      isKey: optional(flag),
      knew,
      after: optional(number),
      expiresMs: optional(number),
      link: optional(id),
    },
    agree: {},
    profile: { name, key: id, reign },
    remove: { grant, keeps: ids, last: number, knew, isRevocation: optional(flag) },
    expel: { grant, keeps: ids, last: positions, knew },
    restrict: { grant, keeps: ids, last: positions },
    release: { ends: ids, last: positions },
    charter: { reign, admins: grants, inviters, keeps: ids, voids: ids, replaces: ids },
    succession: { reign, owner: grant, admins: grants, inviters, keeps: ids, voids: ids },
    secret: { hash: id, replaces: ids, out: optional(bytes), forgot: optional(numbered(grant)) },
    forget: { keeps: ids },
  }),
);

function hex(value: Uint8Array): string {
  return Buffer.from(value).toString('hex');
}

function inHex(value: unknown): unknown {
  if (value instanceof Uint8Array) return hex(value);
  return Array.isArray(value) ? value.map(inHex) : value;
}

/** Verifies no signature. @returns `undefined` for a statement that a node drops */
export function statementIn(signed: Uint8Array, rule: Rule): Statement | undefined {
  if (rule('form: more than 131,072 bytes', signed.length > 131_072)) return undefined;
  const map = (dataIn(signed.subarray(96)) ?? {}) as Record<string, unknown>;
  const type = map['type'];
  if (rule('form: no map with a type', typeof type !== 'string')) return undefined;
  const known = FIELDS.get(type as string);
  if (rule('form: an unknown type of more than 4,096 bytes', !known && signed.length > 4096)) return undefined;

  const statement: Statement = {
    id: createHash('sha256').update(signed).digest('hex'),
    author: hex(signed.subarray(0, 32)),
    type: known ? (type as string) : 'unknown',
    place: '',
    count: 0,
    device: '',
    isOwn: false,
    isKey: false,
    after: 0,
    reign: '',
    grant: '',
    owner: '',
    hash: '',
    inviters: 'members',
    admins: [],
    keeps: [],
    voids: [],
    ends: [],
    replaces: [],
    last: 0,
  };
  for (const [field, form] of Object.entries({ place: grant, count: number, ...known })) {
    if (rule('form: a field is missing or has another form', !form(map[field]))) return undefined;
    if (field in statement && field in map) Reflect.set(statement, field, inHex(map[field]));
  }
  return statement;
}
