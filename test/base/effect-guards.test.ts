import { expect, test } from '@jest/globals';
import { Observable } from 'rxjs';
import { save } from '../../src/base/agent.ts';
import { isPromise, isStream } from '../../src/base/effect-guards.ts';

test('promises and Observables are told apart by shape', () => {
  expect([isPromise(Promise.resolve()), isStream(new Observable()), isPromise(save('k', 1)), isStream([])]).toEqual([
    true,
    true,
    false,
    false,
  ]);
});
