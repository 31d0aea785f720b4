/** Keeps an app's first `reset` from erasing the data that its object had before it was wrapped. */
import { forget, save, type Bowl, type Effect, type MarkedData } from '../../../base/agent.ts';
import { expect } from '../../../base/errors.ts';
import { hostOf } from '../../../base/wrapper-host.ts';
import { kindOf } from '../../../marks/payload-cbor-encoder.ts';
import type { Erasable } from './layer.ts';
import { andThen, type MaybePromise } from './maybe-promise.ts';
import { eventEffect } from '../../../wrapper/effects/event-effects.ts';
import type { CheckedObject } from './options.ts';
import { roughCopy } from './rough-copy.ts';
import { decodeState, encodeState } from './snapshot-codec.ts';

/** The state before the first `reset`, until a start has compared it with the initial one. */
const UNCOMPARED = '/object/previous/uncompared';
const PREVIOUS = '/object/previous';
const REPLACED =
  "`reset` has erased the object's earlier data. They are in `previous`, and in `app.peek('/previous')`. The option `adopt` shares such data.";
const NOT_SAVED =
  "`reset` has erased the object's earlier data. They are in `previous`, but could not be saved. The option `adopt` shares such data.";
const UNSEEN =
  '`reset` has erased any earlier data in private fields or closures. Give `adopt` to share them, or `snapshot` to get them back.';
const PRIVATE_FIELD = /\bthis\.#/;

/**
 * Runs `adopt`. The caller validates the arguments.
 * @throws HearsayError `HEARSAY_BAD_CONFIG`
 */
export function adoptedCalls({ adopt, methods }: CheckedObject): readonly MarkedData[] {
  const given = adopt === undefined ? [] : adopt();
  const rule = 'to return a list of [method, argument], with methods from `methods`';
  expect(Symbol.iterator in Object(given), 'adopt', rule, kindOf(given));
  return Array.from(given, (call) => {
    expect(Array.isArray(call) && call.length <= 2 && methods.has(call[0]), 'adopt', rule, kindOf(call));
    return { mark: call[0], data: call[1] };
  });
}

/** Without `adopt`, a first start saves the state, resets the object, and reports the state if that has changed it. */
export function rescueState(target: CheckedObject, isFirst: boolean, bowl: Bowl): MaybePromise<readonly Effect[]> {
  const erased = target.layer === undefined ? target : target.layer.erases;
  if (erased === undefined) return [];
  const compare = (before: Uint8Array): MaybePromise<readonly Effect[]> =>
    andThen(erased.reset?.(), () =>
      isEqual(before, exactly(snapshotOf(erased)))
        ? [forget(UNCOMPARED)]
        : [forget(UNCOMPARED), save(PREVIOUS, before), replaced(decodeState(before), REPLACED)],
    );
  if (bowl.saved.has(UNCOMPARED)) return compare(bowl.saved.get(UNCOMPARED) as Uint8Array);
  if (!isFirst || erased.reset === undefined || (erased === target && target.adopt !== undefined)) return [];
  const snapshot = snapshotOf(erased);
  const state = exactly(snapshot);
  if (state !== undefined) return andThen(hostOf(bowl).commit([save(UNCOMPARED, state)]), () => compare(state));
  return erased.snapshot !== undefined && snapshot === undefined ? [] : rescueRoughly(erased, bowl);
}

/** Only the fields that `reset` changes are saved, since others may hold secrets. */
function rescueRoughly(erased: Erasable, bowl: Bowl): MaybePromise<readonly Effect[]> {
  const copy = (): unknown => roughCopy(erased.snapshot === undefined ? erased.object : snapshotOf(erased)?.state);
  const before = copy();
  return andThen(erased.reset!(), () => {
    const after = copy();
    const isByField = erased.snapshot === undefined && kindOf(before) === 'an object';
    const isChanged = (one: unknown, other: unknown): boolean =>
      !isEqual(exactly({ state: one }), exactly({ state: other }));
    const fields = isByField ? Object.entries(before as object) : [];
    const changed = fields.filter(([key, value]) => isChanged(value, Reflect.get(after as object, key)));
    const isOpaque =
      (isByField && fields.length === 0) || (erased.snapshot === undefined && usesPrivateFields(erased.object));
    const warnings = isOpaque ? [eventEffect({ name: 'state-unseen', reason: UNSEEN })] : [];
    if (isByField ? changed.length > 0 : isChanged(before, after))
      return [...handOver(isByField ? Object.fromEntries(changed) : before, bowl), ...warnings];
    return warnings;
  });
}

/** Reflection does not show private fields, so this searches the source of the object's class and its base classes. */
function usesPrivateFields(object: object): boolean {
  const prototype = Reflect.getPrototypeOf(object);
  return prototype !== null && (PRIVATE_FIELD.test(String(prototype.constructor)) || usesPrivateFields(prototype));
}

function handOver(previous: unknown, bowl: Bowl): readonly Effect[] {
  try {
    return [...bowl.check([save(PREVIOUS, encodeState(previous))]), replaced(previous, REPLACED)];
  } catch {
    return [replaced(previous, NOT_SAVED)];
  }
}

function replaced(previous: unknown, reason: string): Effect {
  return eventEffect({ name: 'state-replaced', reason, previous });
}

export function peekPrevious(path: string, { saved }: Bowl): unknown {
  return path === '/previous' && saved.has(PREVIOUS) ? decodeState(saved.get(PREVIOUS) as Uint8Array) : undefined;
}

function snapshotOf({ snapshot }: Erasable): { readonly state: unknown } | undefined {
  try {
    return snapshot && { state: snapshot.save() };
  } catch {
    // An object may have no state at all before its first `reset`.
    return undefined;
  }
}

/** `undefined` unless the state can be encoded so that it comes back exactly. */
function exactly(snapshot: { readonly state: unknown } | undefined): Uint8Array | undefined {
  try {
    return snapshot && encodeState(snapshot.state);
  } catch {
    return undefined;
  }
}

function isEqual(one: Uint8Array | undefined, other: Uint8Array | undefined): boolean {
  return one !== undefined && other?.length === one.length && other.every((byte, at) => byte === one[at]);
}
