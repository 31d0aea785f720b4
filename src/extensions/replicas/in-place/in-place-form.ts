/** The form `inPlace`: checks its options, and declares its marks. */
import { expect } from '../../../base/errors.ts';
import type { Schema } from '../../../marks/schema-validation.ts';
import type { Form } from '../layer/replica.ts';
import { expectChoiceOnEarlierData, expectMethodMap, expectSnapshot } from '../object/options.ts';
import { InPlaceReplica, type InPlaceRules } from './in-place-replica.ts';
import { argumentsIn, argumentsText, SharedMethod, type CallData } from './shared-method.ts';

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function inPlaceForm(object: object, declared: unknown, rules: InPlaceRules): Form {
  const { reset, snapshot, adopt, digest, by = false } = rules;
  expectMethodMap(declared);
  expect(typeof reset === 'function', 'reset', 'to be a function, for `inPlace`', reset);
  expect(typeof by === 'boolean', 'by', 'to be true or false', by);
  for (const [field, value] of Object.entries({ adopt, digest }))
    expect(value === undefined || typeof value === 'function', field, 'to be a function', typeof value);
  if (snapshot !== undefined) expectSnapshot(snapshot, reset);
  const [methods, schemas] = [new Map<string, SharedMethod>(), new Map<string, Schema>()];
  for (const [name, schema] of Object.entries(declared)) {
    const method = new SharedMethod(object, name, schema);
    methods.set(method.mark, method).set(name, method);
    schemas.set(method.mark, (data) => method.check(data));
    // The calls from before the app used `inPlace` still count.
    schemas.set(name, (data) => (method.decode(argumentsText([data])), data));
  }
  expectChoiceOnEarlierData(rules);
  return {
    schemas,
    version: snapshot && JSON.stringify([snapshot.version ?? null, by]),
    methods: Object.keys(declared),
    shown(mark, data) {
      const method = methods.get(mark);
      if (method?.mark !== mark || data === undefined) return [method?.name ?? mark, data];
      const given = argumentsIn((data as CallData).args);
      return [method.name, method.isVariadic ? given : given[0]];
    },
    open: (port) => new InPlaceReplica(object, methods, rules, port),
  };
}
