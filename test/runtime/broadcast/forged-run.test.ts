/** One signature proves a run of live messages only as far as their hash chain holds. */
import { expect, test } from '@jest/globals';
import { concat } from '../../../src/base/util/concat.ts';
import { contextOf } from '../../../src/extensions/groups/keys/group-credentials.ts';
import { Keyring, linkTo, newSecret, signed } from '../../../src/extensions/groups/keys/keyring.ts';
import { createIdentity, type Identity } from '../../../src/transport/identity.ts';
import { coreOf } from '../../extensions/groups/support/world.ts';

const [ann, bob, mal] = [createIdentity(), createIdentity(), createIdentity()];
const credentials = { creator: ann.id, secret: new Uint8Array(32).fill(1) };
const NOW = 1_700_000_000_000;

/** A message in Bob's name, or in that of `author`. */
function message(number: number, text: string, before?: Uint8Array, signer = bob, author: Identity = bob): Uint8Array {
  const sign = (bytes: Uint8Array): Uint8Array => signer.sign(concat([contextOf(credentials), bytes]));
  return signed(author.id, sign, [number, NOW, text, linkTo(before)]);
}

const one = message(1, 'one');
const two = message(2, 'two', one);
const three = message(3, 'three', two);
const forged = message(2, 'forged', one, mal);
const forgedThree = message(3, 'forged', forged, mal);

test.each([
  { where: 'nowhere', run: [one, two, three], kept: ['one', 'two', 'three'], relayed: [true, true, true] },
  { where: 'first', run: [forged, three], kept: ['three'], relayed: [false, true] },
  { where: 'in the middle', run: [one, forged, three], kept: ['one', 'three'], relayed: [true, false, true] },
  { where: 'last', run: [one, forged], kept: ['one'], relayed: [true, false] },
  { where: 'before another forgery', run: [one, forged, forgedThree], kept: ['one'], relayed: [true, false, false] },
  { where: 'beside the real one', run: [forged, two, three], kept: ['two', 'three'], relayed: [false, true, true] },
  {
    where: 'before a message of the forger that links to it',
    run: [forged, message(1, 'vouching', forged, mal, mal)],
    kept: ['vouching'],
    relayed: [false, true],
  },
])('with a forgery $where in a frame, only genuine messages are kept and relayed', ({ run, kept, relayed }) => {
  const core = coreOf(ann, 'Ann', credentials, new Map(), NOW, newSecret);
  for (const { id } of [bob, mal]) core.during(NOW, () => void core.membership.admit(id, false, id.slice(0, 8)));
  const ring = new Keyring(credentials.secret);
  let verdicts: readonly boolean[] = [];
  core.during(NOW, () => void (verdicts = core.broadcasts.receiveBatch(run.map((bytes) => ring.seal('said', bytes)))));
  const { snapshot: all } = core;
  expect([all.type === 'all' && all.entries.map(({ data }) => data), verdicts]).toEqual([kept, relayed]);
});
