/** The data that an object had before it was wrapped. */
import type { Bowl, MarkedData } from '../../../base/agent.ts';
import { expect } from '../../../base/errors.ts';
import { kindOf } from '../../../marks/payload-cbor-encoder.ts';
import type { CheckedObject } from './options.ts';
import { decodeState } from './snapshot-codec.ts';

/** Releases up to 0.12 saved here what a first `reset` erased. A start that was killed left it under the second key. */
const PREVIOUS = ['/object/previous', '/object/previous/uncompared'];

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

export function peekPrevious(path: string, { saved }: Bowl): unknown {
  const key = path === '/previous' ? PREVIOUS.find((one) => saved.has(one)) : undefined;
  return key === undefined ? undefined : decodeState(saved.get(key) as Uint8Array);
}
