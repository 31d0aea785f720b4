/** One signature proves a run of live messages only as far as their hash chain holds. */
import { describe, expect, test } from '@jest/globals';
import { Keyring, newSecret } from '../../../../src/extensions/groups/keys/keyring.ts';
import { createIdentity, type Identity } from '../../../../src/transport/identity.ts';
import { groupFor, signedMessage } from '../support/signed-messages.ts';
import { coreOf } from '../support/world.ts';

const [ann, bob, mal] = [createIdentity(), createIdentity(), createIdentity()];
const NOW = 1_700_000_000_000;

describe.each([1, 2, 3])('signed under v%i,', (version) => {
  const credentials = groupFor(version, { creator: ann.id, secret: new Uint8Array(32).fill(1) });
  /** A message in Bob's name, or in that of `author`. */
  function message(
    number: number,
    text: string,
    before?: Uint8Array,
    signer = bob,
    author: Identity = bob,
  ): Uint8Array {
    return signedMessage(signer, credentials, { number, at: NOW, data: text, before, author: author.id });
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
    const ring = new Keyring(credentials.secret, credentials.rules!);
    let verdicts: readonly boolean[] = [];
    core.during(
      NOW,
      () => void (verdicts = core.broadcasts.receiveBatch(run.map((bytes) => ring.seal('said', bytes)))),
    );
    const { snapshot: all } = core;
    expect([all.type === 'all' && all.entries.map(({ data }) => data), verdicts]).toEqual([kept, relayed]);
  });
});
