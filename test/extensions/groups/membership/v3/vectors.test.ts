/** Checks docs/protocol/vectors.json as another implementation would. `RECORD=1` writes the file anew. */
import { createPublicKey, verify } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { contextOf } from '../../../../../src/extensions/groups/keys/group-credentials.ts';
import { hasValidSignature } from '../../../../../src/extensions/groups/keys/keyring.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';
import { outcomeOf, type Outcome } from './outcome.ts';
import { referenceOutcome } from './reference.ts';
import { sha256 } from './vectors-scribe.ts';
import { SCENARIOS, vectors } from './vectors.ts';

interface Entry {
  readonly author: string;
  readonly payload: { readonly type: string };
  readonly bytes: string;
  readonly id: string;
}

interface Vectors {
  readonly group: { creator: string; secret: string; signingContext: string };
  readonly devices: Record<string, { key: string }>;
  readonly statements: Entry[];
  readonly scenarios: { name: string; statements: Entry[]; reign: string; members: object; result: Outcome }[];
}

const FILE = new URL('../../../../../docs/protocol/vectors.json', import.meta.url);
if (process.env['RECORD'] === '1') writeFileSync(FILE, vectors());
const text = readFileSync(FILE, 'utf8');
const { group, devices, statements, scenarios } = JSON.parse(text) as Vectors;

function bytesOf({ bytes }: Entry): Uint8Array {
  return new Uint8Array(Buffer.from(bytes, 'hex'));
}

test('the published vectors are those that the project generates', () => {
  expect(text).toBe(vectors());
});

test('each statement in the vectors has its id, and a valid signature of its author', () => {
  for (const entry of [...statements, ...scenarios.flatMap((each) => each.statements)]) {
    const bytes = Buffer.from(entry.bytes, 'hex');
    const key = createPublicKey({
      key: { kty: 'OKP', crv: 'Ed25519', x: bytes.toString('base64url', 0, 32) },
      format: 'jwk',
    });
    const covered = Buffer.concat([Buffer.from(group.signingContext, 'hex'), bytes.subarray(96)]);
    expect({
      id: sha256(bytes).toString('hex'),
      author: bytes.toString('hex', 0, 32),
      isValid: verify(null, covered, key, bytes.subarray(32, 96)),
    }).toEqual({ id: entry.id, author: devices[entry.author]?.key, isValid: true });
  }
});

test('the product accepts the signatures of the vectors, but not in a group with another secret', () => {
  const genuineWith = (secret: Uint8Array): Entry[] => {
    const context = contextOf({ creator: group.creator as PeerId, secret, rules: 3 }, 'statement');
    return statements.filter((entry) => hasValidSignature([context], bytesOf(entry)));
  };
  expect(genuineWith(new Uint8Array(Buffer.from(group.secret, 'hex')))).toEqual(statements);
  expect(genuineWith(new Uint8Array(32))).toEqual([]);
});

test('the vectors have a statement that counts for each type in the specification, and for an unknown type', () => {
  const page = readFileSync(new URL('membership.md', FILE), 'utf8');
  const [table = ''] = page.split('| type | fields | meaning |')[1]?.split('\n\n') ?? [];
  const types = [...table.matchAll(/^\| `(\w+)` \|/gm)].map(([, type]) => type);
  expect(new Set(statements.map(({ payload }) => payload.type))).toEqual(new Set([...types, 'poll']));
  for (const evaluate of [outcomeOf, referenceOutcome])
    expect(evaluate(group.creator, statements.map(bytesOf), '').counted).toEqual(statements.map(({ id }) => id).sort());
});

test('the vectors have an `add` with `after`, and a scenario in which that field excludes messages', () => {
  const hasAfter = ({ payload }: Entry): boolean => 'after' in payload;
  expect(statements.some(hasAfter)).toBe(true);
  const scenario = scenarios.find((each) => each.statements.some(hasAfter));
  expect(scenario?.result.messages[devices['Ben']!.key]).toEqual([1, 2, 6, 7, 8]);
});

test.each(scenarios)('$name', ({ name, statements: given, reign, members, result }) => {
  expect(members).toEqual(SCENARIOS.find((each) => each.name === name)?.members);
  expect(referenceOutcome(group.creator, given.map(bytesOf), reign)).toEqual(result);
});
