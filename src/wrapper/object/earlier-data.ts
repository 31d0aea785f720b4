/** Keeps an app's first `reset` from erasing the data that its object had before it was wrapped. */
import { forget, save, type Bowl, type Effect, type MarkedData } from '../../base/agent.ts';
import { expect } from '../../base/errors.ts';
import { kindOf } from '../../marks/payload-cbor-encoder.ts';
import type { Erasable } from './layer.ts';
import { andThen, type MaybePromise } from './maybe-promise.ts';
import { eventEffect } from './object-events.ts';
import type { CheckedObject } from './options.ts';
import { decodeState, encodeState } from './snapshot-codec.ts';

/** The state before the first `reset`, until a start has compared it with the initial one. */
const UNCOMPARED = '/object/previous/uncompared';
const PREVIOUS = '/object/previous';
const REPLACED =
  "`reset` has erased the object's earlier data. They are in `previous`, and in `app.peek('/previous')`. The option `adopt` shares such data.";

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
    andThen(erased.reset?.(), () => {
      const after = stateOf(erased);
      if (after?.length === before.length && after.every((byte, at) => byte === before[at]))
        return [forget(UNCOMPARED)];
      const event = { name: 'state-replaced', reason: REPLACED, previous: decodeState(before) };
      return [forget(UNCOMPARED), save(PREVIOUS, before), eventEffect(event)];
    });
  if (bowl.saved.has(UNCOMPARED)) return compare(bowl.saved.get(UNCOMPARED) as Uint8Array);
  const state = isFirst && (erased !== target || target.adopt === undefined) ? stateOf(erased) : undefined;
  return state === undefined ? [] : andThen(bowl.commit?.([save(UNCOMPARED, state)]), () => compare(state));
}

export function peekPrevious(path: string, { saved }: Bowl): unknown {
  return path === '/previous' && saved.has(PREVIOUS) ? decodeState(saved.get(PREVIOUS) as Uint8Array) : undefined;
}

function stateOf({ snapshot }: Erasable): Uint8Array | undefined {
  try {
    return snapshot && encodeState(snapshot.save());
  } catch {
    // An object may have no state at all before its first `reset`.
    return undefined;
  }
}
