/** Checks the effects that a handler returned, before any of them is performed. */
import { Buffer } from '#platform';
import type { Deferred, Effect, Emission } from '../../../base/agent.ts';
import { listOf } from '../../../base/effect-guards.ts';
import { HearsayError } from '../../../base/errors.ts';
import { isPeerId, isRumorId } from '../../../base/ids.ts';
import { isBytes } from '../../../base/util/is-bytes.ts';
import { MAX_HOPS } from '../../../base/limits.ts';
import { MAX_NAME_BYTES } from '../../../marks/name-validation.ts';
import { MAX_PATH_BYTES } from '../../../marks/reserved-paths.ts';

/** The longest timer, in ms: Node's own limit. */
const MAX_WAIT_MS: number = 2 ** 31 - 1;

/** @throws HearsayError `HEARSAY_BAD_EFFECT` for anything that is not an effect */
export function effectList(emission: Exclude<Emission, Deferred>, agent: string, handler: string): readonly Effect[] {
  const list = listOf(emission);
  for (const effect of list) {
    const fault = faultOf(effect);
    if (fault === undefined) continue;
    // The error quotes the invalid effect, but without its payload: errors must not contain the app's data.
    const value =
      typeof effect === 'object' && effect !== null ? { ...effect, data: undefined, value: undefined } : effect;
    throw new HearsayError('HEARSAY_BAD_EFFECT', {
      field: `${agent}.${handler}`,
      rule: `to return effects whose ${fault}`,
      value,
    });
  }
  return list;
}

interface FieldRule {
  readonly rule: string;
  holds(value: unknown): boolean;
}

const text: FieldRule = {
  rule: `is a string of 1 to ${MAX_PATH_BYTES} bytes`,
  holds: (value) => isText(value, MAX_PATH_BYTES),
};
const name: FieldRule = {
  rule: `is a string of 1 to ${MAX_NAME_BYTES} bytes`,
  holds: (value) => isText(value, MAX_NAME_BYTES),
};
const path: FieldRule = { rule: `starts with / and has at most ${MAX_PATH_BYTES} bytes`, holds: isPath };
const paths: FieldRule = {
  rule: `is a list of paths that start with / and have at most ${MAX_PATH_BYTES} bytes`,
  holds: (value) => Array.isArray(value) && value.every(isPath),
};
const peer: FieldRule = { rule: 'is a peer id', holds: isPeerId };
const peerOrNone: FieldRule = {
  rule: 'is a peer id, if given',
  holds: (value) => value === undefined || isPeerId(value),
};
const id: FieldRule = { rule: 'is a rumor id', holds: isRumorId };
const delayMs: FieldRule = {
  rule: `is a number from 0 to ${MAX_WAIT_MS}`,
  holds: (value) => typeof value === 'number' && value >= 0 && value <= MAX_WAIT_MS,
};

const reasonOrNone: FieldRule = {
  rule: `is a string of 1 to ${MAX_PATH_BYTES} bytes, if given`,
  holds: (value) => value === undefined || isText(value, MAX_PATH_BYTES),
};
const hops: FieldRule = {
  rule: `is a whole number from 0 to ${MAX_HOPS}`,
  holds: (value) => isNatural(value) && value <= MAX_HOPS,
};
const hopsOrNone: FieldRule = {
  rule: `is a whole number from 0 to ${MAX_HOPS}, if given`,
  holds: (value) => value === undefined || hops.holds(value),
};
const peersOrNone: FieldRule = {
  rule: 'is a list of peer ids, if given',
  holds: (value) => value === undefined || (Array.isArray(value) && value.every(peer.holds)),
};
const flag: FieldRule = { rule: 'is a boolean', holds: (value) => typeof value === 'boolean' };
const bytes: FieldRule = { rule: 'is a Uint8Array', holds: (value) => isBytes(value) };
const count: FieldRule = { rule: 'is a whole number from 0', holds: isNatural };
const sign: FieldRule = { rule: 'is a sign', holds: isTyped };
const report: FieldRule = { rule: 'is a report', holds: isTyped };

const RULES: { readonly [T in Effect['type']]: Readonly<Record<string, FieldRule>> } = {
  fact: { paths, mark: name, hops: hopsOrNone },
  kick: { paths, peer: peerOrNone, reason: reasonOrNone },
  poke: { wire: text, peer, agent: name, mark: name },
  watch: { wire: text, peer, agent: name, path },
  leave: { wire: text, peer, agent: name },
  reconsider: { paths, peer: peerOrNone },
  wait: { wire: text, delayMs },
  rest: { wire: text },
  save: { key: text },
  forget: { key: text },
  refuse: { reason: text },
  remember: { id, hops, delivered: flag, relayed: flag },
  publish: { id, body: bytes, hops, had: flag, from: peerOrNone, isHidden: flag, readers: peersOrNone },
  answer: { id, body: bytes, hops, to: peerOrNone },
  retract: { id },
  notify: {
    id,
    insteadOf: { rule: 'is a rumor id, if given', holds: (value) => value === undefined || isRumorId(value) },
  },
  relay: { maxHops: hops, isSilent: flag, isDiscreet: flag, isPublic: flag },
  deliver: { wire: text, sign, src: peer, bytes: count },
  report: { report },
  reply: {},
};

const TYPES: readonly string[] = Object.keys(RULES);
/** `RULES` as arrays, which are faster to iterate. */
const RULE_LISTS: ReadonlyMap<string, readonly (readonly [field: string, rule: FieldRule])[]> = new Map(
  Object.entries(RULES).map(([type, rules]) => [type, Object.entries(rules)]),
);

/**
 * Validates one effect.
 * @returns the rule that the effect breaks, worded to follow "effects whose" in an error message; `undefined` for a
 *   valid effect
 */
function faultOf(effect: Effect): string | undefined {
  const rules = typeof effect === 'object' && effect !== null ? RULE_LISTS.get(effect.type) : undefined;
  if (rules === undefined) return `\`type\` is one of ${TYPES.join(', ')}`;
  const fields = effect as unknown as Readonly<Record<string, unknown>>;
  for (const [field, { rule, holds }] of rules) {
    if (!holds(fields[field])) return `\`${field}\` ${rule}`;
  }
  return undefined;
}

function isPath(value: unknown): boolean {
  return isText(value, MAX_PATH_BYTES) && (value as string).startsWith('/');
}

function isNatural(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isTyped(value: unknown): boolean {
  return typeof value === 'object' && value !== null && 'type' in value && typeof value.type === 'string';
}

function isText(value: unknown, maxBytes: number): boolean {
  // A UTF-16 code unit takes at most three bytes in UTF-8, so the bytes of a short text need not be counted.
  return (
    typeof value === 'string' && value !== '' && (value.length * 3 <= maxBytes || Buffer.byteLength(value) <= maxBytes)
  );
}
