/** Takes one promise at a time out of groups. The simulation must notice each, or it proves little. */
import { expect, test } from '@jest/globals';
import { mutantOf, type Mutation } from '../../support/mutant.ts';
import { firstOrFurther } from '../../support/nightly.ts';
import { simulate, type Outcome } from './support/world.ts';

const SEEDS = Array.from({ length: 8 }, (_, seed) => `mutant ${seed}`);
const EVERYTHING = {
  members: 4,
  newcomers: 2,
  removals: 2,
  messages: 50,
  faultsMs: 30_000,
  cuts: 25,
  kills: 12,
  fullDisks: 6,
  losses: 0.2,
};

const NO_FAULTS: Outcome = { missing: 0, twice: 0, uninvited: 0, leaked: 0, different: 0, forgetful: 0 };

function isSound(run: typeof simulate, seed: string): boolean {
  try {
    return Object.values(run({ ...EVERYTHING, seed })).every((count) => count === 0);
  } catch {
    return false;
  }
}

const MUTATIONS: readonly (Mutation & { readonly without: string })[] = [
  {
    without: 'that a message which got lost is asked for',
    file: 'presence/heartbeat-payloads.ts',
    code: 'this.#claims.set(heartbeat.author, high);',
  },
  {
    without: 'that a message before a later one is still missing',
    file: 'messages/message-log.ts',
    code: 'else if (number > line.high + 1)',
    changed: 'else if (false)',
  },
  {
    without: 'that neighbours learn what we got from others',
    file: 'sync/anti-entropy.ts',
    code: 'if (isUseful) this.#changed.add(name);',
    changed: 'if (isUseful);',
  },
  {
    without: 'that messages are saved',
    file: 'messages/blocks.ts',
    code: 'save(messageKey(author, number)',
    changed: "save('nothing'",
  },
  {
    without: 'that members are saved',
    file: 'membership/membership-writer.ts',
    code: '...this.#members.signed(false).values(), ...this.#members.signed(true).values()',
    changed: '',
  },
  {
    without: 'that secrets are saved',
    file: 'membership/membership-writer.ts',
    code: "save('secrets'",
    changed: "save(''",
  },
  {
    without: 'that a new secret changes the key',
    file: 'keys/keyring.ts',
    code: 'this.#learn(secrets) : undefined',
    changed: 'this.#learn([]) : undefined',
  },
  {
    without: 'that only members get messages',
    file: 'sync/neighbour-sync.ts',
    code: 'name === MEMBERSHIP_REPLICA || members.mayRead(peer)',
    changed: 'true',
    also: {
      file: 'membership/base-membership-log.ts',
      code: 'return !this.isIn(peer) && this.isIn(this.our);',
      changed: 'return false;',
    },
  },
  {
    without: 'that a removal says which message was the last',
    file: 'membership/base-roster.ts',
    code: 'Math.min(...ends.map(({ statement }) => lastOf(statement, device)))',
    changed: 'Infinity',
  },
  {
    without: 'that messages from after a removal disappear',
    file: 'messages/message-store.ts',
    code: 'this.#drop(dropped, false);',
  },
];

test.each(firstOrFurther(MUTATIONS))(
  'the simulation notices a group without "$without"',
  async ({ without: _without, ...mutation }) => {
    const { simulate: run } = await mutantOf<{ simulate: typeof simulate }>(
      'test/extensions/groups/support/world.ts',
      'extensions/groups',
      mutation,
    );
    expect(SEEDS.some((seed) => !isSound(run, seed))).toBe(true);
  },
);

test.each([2, 3])('the group itself keeps its promises with the same seeds and the rules %d', (rules) => {
  for (const seed of firstOrFurther(SEEDS))
    expect({ seed, ...simulate({ ...EVERYTHING, seed, rules }) }).toEqual({ seed, ...NO_FAULTS });
});
