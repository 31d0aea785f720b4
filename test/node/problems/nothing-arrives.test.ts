/** Wrong set-ups in which nothing arrives. In each, `explain()` names the cause and the remedy at one of the ends. */
import { describe, expect, test } from '@jest/globals';
import * as z from 'zod';
import type { HearsayError, HearsayNode, Transport } from '../../../src/index.ts';
import { MAX_LINK_SENTENCES } from '../../../src/node/problems/link-sentences.ts';
import { handshakeError } from '../../../src/transport/channel/failure-reasons.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { DAY_MS } from '../../extensions/outbox/visitors.ts';
import { befriend, newRemains, type TestOptions } from '../../support/nodes.ts';
import { ISOLATIONS, LonelyNodes, withoutPath } from '../topics/lonely-nodes.ts';
import { printed, PRIVATE, Programs, type Program } from './programs.ts';

interface SetUp {
  readonly name: string;
  /** @returns the text of `explain()` */
  readonly make: (town: Programs) => Promise<string>;
  readonly cause: RegExp;
  readonly remedy: RegExp;
}

const PASSWORD = 'a private password';
const NOBODY = 'memory://nobody';

const saidAt = async (town: Programs, node: HearsayNode, program?: Program): Promise<string> =>
  (await town.run(node, program)).say();

/** The text of an app that has no message yet. */
async function waitingAt(town: Programs, options: TestOptions): Promise<string> {
  return (await town.run(await town.start('Ann', options))).app.explain();
}

/** Ann names Bob in `bootstrap`. */
const dialling = (atAnn: TestOptions, atBob: TestOptions) => async (town: Programs) =>
  waitingAt(town, { bootstrap: (await town.start('Bob', atBob)).addresses, ...atAnn });

/** Ann's dials of `ws://` all end in this error. */
function failing(error: (address: string) => Error): TestOptions {
  const dial: Transport['dial'] = (address) => Promise.reject(error(address));
  const listen = () => Promise.reject(new Error('It only dials.'));
  return { listen: false, bootstrap: ['ws://relay.example'], transports: [{ schemes: ['ws'], dial, listen }] };
}

/** Bob's text after Ann has said a line. */
const atReader = (ofBob: Program) => async (town: Programs) => {
  const { ann, bob } = await town.friends();
  const { app } = await town.run(bob, ofBob);
  await saidAt(town, ann);
  return app.explain();
};

/** Ann's text after a change between her and Bob. */
const after = (change: (ann: HearsayNode, bob: HearsayNode) => Promise<unknown>) => async (town: Programs) => {
  const { ann, bob } = await town.friends();
  await town.run(bob);
  const { say } = await town.run(ann);
  await town.until(change(ann, bob));
  await town.pass(5_000);
  return say();
};

/** Bob comes back with other options, and Ann dials him. */
const returning = (options: (town: Programs) => TestOptions) => async (town: Programs) => {
  const { ann, bob } = await town.friends();
  await town.until(bob.close());
  await town.start('Bob', options(town), bob.remains);
  const { app, say } = await town.run(ann);
  await say();
  // A new message brings a dial within 10 s, whatever the back-off.
  await town.pass(10_000);
  return app.explain();
};

/** The text at Bob, through whom Ann's line must go to Cat. */
const inTheMiddle = (ofAnn: Program, ofBob: Program) => async (town: Programs) => {
  const { ann, bob } = await town.friends();
  const cat = await town.start('Cat');
  await town.until(befriend(bob, cat));
  await town.run(cat);
  const { app } = await town.run(bob, ofBob);
  await saidAt(town, ann, ofAnn);
  return app.explain();
};

const BETWEEN_FRIENDS: readonly SetUp[] = [
  {
    name: 'another name of the event',
    make: atReader({ event: 'lien' }),
    cause: /sent "line", which this app does not list/,
    remedy: /Compare the names in `events` or `marks`/,
  },
  {
    name: 'another schema',
    make: atReader({ schema: z.number() }),
    cause: /data do not fit the schema of this app/,
    remedy: /Compare the schemas/,
  },
  {
    name: 'a handler that throws',
    make: atReader({ onLine: (text) => text.repeat(-1) }),
    cause: /`chat\.line` threw: Invalid count/,
    remedy: /at .*nothing-arrives\.test\.ts:\d+/,
  },
  {
    name: 'an app that one side has renamed',
    make: (town) => town.together({}, { name: 'chats' }),
    cause: /\(Bob\) does not have it yet: it runs no app of this name/,
    remedy: /Compare the names in `node\.run`/,
  },
  {
    name: 'a `hear` that excludes the sender',
    make: (town) => town.together({}, { hear: { label: 'family' } }),
    cause: /\(Bob\) does not have it yet: .*its `hear` or a block excludes you/,
    remedy: /check its `hear`/,
  },
  {
    name: 'a friend without the label of `tell`',
    make: (town) => town.together({ tell: { label: 'family' } }),
    cause: /\(Bob\) does not get it: it lacks the label in `tell`/,
    remedy: /Give it the label with `pals\.meet`, or change `tell`/,
  },
  {
    name: 'one hop, at the author',
    make: (town) => town.together({ hops: 1 }),
    cause: /will not forward it, since its `hops` end there/,
    remedy: /raise `hops` at its author/,
  },
  {
    name: 'one hop, at the friend in the middle',
    make: inTheMiddle({ hops: 1 }, {}),
    cause: /\(Cat\) does not get it: the message has no hops left/,
    remedy: /Raise `hops` at its author/,
  },
  {
    name: 'a narrower `tell` at the friend in the middle',
    make: inTheMiddle({}, { tell: { label: 'family' } }),
    cause: /\(Cat\) does not get it: it lacks the label in `tell`/,
    remedy: /or change `tell`/,
  },
  {
    name: 'a saved config that overrides the code',
    make: async (town) => {
      const { ann } = await town.friends();
      const { app } = await town.run(ann);
      await town.until(app.configure({ hops: 0 }).then(app.close));
      return saidAt(town, ann);
    },
    cause: /A saved config overrides the code \(hops: saved 0, given 2\)/,
    remedy: /Change it with `app\.configure`/,
  },
  {
    name: 'a friend who is offline, without an outbox',
    make: (town) => town.apart({}, {}),
    cause: /\(Bob\) does not have it yet: there is no link to it/,
    remedy: /uses no `outbox`, so you must be online together/,
  },
  {
    name: 'a run that ended before its message was saved',
    make: (town) => waitingAt(town, {}),
    cause: /missing if that run ended before it was saved/,
    remedy: /await `node\.close\(\)`/,
  },
  {
    name: 'a new id in another `dir`',
    make: async (town) => saidAt(town, await town.start('Ann')),
    cause: /The node has no pal\. .*it may have started in another `dir`/,
    remedy: /use an absolute path/,
  },
  {
    name: 'a link without a friendship',
    make: async (town) => {
      const bob = await town.start('Bob');
      await town.run(bob);
      return saidAt(town, await town.start('Ann', { bootstrap: bob.addresses }));
    },
    cause: /Linked, but outside the app: \w{8}\..*\nThe node has no pal/,
    remedy: /Redeem a friend's `pals\.invite\(\)`/,
  },
  {
    name: 'a pal who has yet to add the sender',
    make: async (town) => {
      const bob = await town.start('Bob');
      const ann = await town.start('Ann', { bootstrap: bob.addresses });
      await town.until(ann.pals.meet(bob.id));
      return saidAt(town, ann);
    },
    cause: /does not have it yet: it has not added you, as far as this node knows/,
    remedy: /The message goes once it has/,
  },
  {
    name: 'a friend who has dropped the sender',
    make: after((ann, bob) => bob.pals.part(ann.id)),
    cause: /does not get it: it has dropped you/,
    remedy: /Let it redeem your `pals\.invite\(\)`/,
  },
  {
    name: 'a friend whom the sender has dropped',
    make: after((ann, bob) => ann.pals.part(bob.id)),
    cause: /does not get it: you have not added it/,
    remedy: /Add it with `pals\.meet`/,
  },
  {
    name: 'a friend whom the sender has blocked',
    make: after((ann, bob) => ann.pals.block(bob.id)),
    cause: /does not get it: you have blocked it/,
    remedy: /`pals\.unblock`/,
  },
];

const WITHOUT_A_LINK: readonly SetUp[] = [
  {
    name: 'a wrong address in `bootstrap`',
    make: (town) => waitingAt(town, { bootstrap: [NOBODY] }),
    cause: /No link to the bootstrap node memory:\/\/nobody\. No hearsay node answered/,
    remedy: /Check the address, and that the node is running/,
  },
  {
    name: 'a wrong address in the `bootstrap` of `join`',
    make: async (town) => {
      const ann = await town.start('Ann');
      await town.until(ann.join({ name: 'chess', bootstrap: [NOBODY] }));
      return saidAt(town, ann);
    },
    cause: /No link to the bootstrap node memory:\/\/nobody\./,
    remedy: /Check the address/,
  },
  {
    name: 'a name that does not resolve',
    make: (town) =>
      waitingAt(
        town,
        failing(() => Object.assign(new Error(PRIVATE), { code: 'ENOTFOUND' })),
      ),
    cause: /No hearsay node answered at ws:\/\/relay\.example\..*\(ENOTFOUND\)/,
    remedy: /Check the address/,
  },
  {
    name: 'a proxy that passes no WebSockets on',
    make: (town) =>
      waitingAt(
        town,
        failing((address) => handshakeError({ reason: 'not-hearsay' }, address)),
      ),
    cause: /Something other than hearsay answers at ws:\/\/relay\.example/,
    remedy: /A proxy in front of it must pass WebSockets on/,
  },
  {
    name: 'another password',
    make: dialling({ password: PASSWORD }, {}),
    cause: /The node at memory:\/\/bob-\d+ does not have the same network password/i,
    remedy: /Set the same `password` on both sides/,
  },
  {
    name: 'another network',
    make: dialling({ network: 'one' }, { network: 'other' }),
    cause: /The node at memory:\/\/bob-\d+ belongs to another network/i,
    remedy: /Set the same `network` on both sides/,
  },
  {
    name: 'another id behind `#`',
    make: async (town) => {
      const { remains } = await town.start('Bob');
      return waitingAt(town, { bootstrap: [`${remains.listen}#${createIdentity().id}`] });
    },
    cause: /The peer at memory:\/\/bob-\d+ is not the expected one/i,
    remedy: /Check the peer id behind `#`/,
  },
  {
    name: 'a bootstrap node that is full',
    make: async (town) => {
      const { bob } = await town.friends({}, { limits: { maxLinks: 2 } });
      await town.until(befriend(bob, await town.start('Cat')));
      return waitingAt(town, { bootstrap: bob.addresses });
    },
    cause: /No link to the bootstrap node memory:\/\/bob-\d+\..*If it is full/i,
    remedy: /raise its `limits\.maxLinks`/,
  },
  {
    name: 'a bootstrap node that relays only for its friends',
    make: dialling({ listen: false }, {}),
    cause: /memory:\/\/bob-\d+ gives this node no relay address\. It relays only for its friends/i,
    remedy: /name a `hearsay relay`/,
  },
  {
    name: 'a relay that is full',
    make: async (town) => {
      const relay = await town.start('relay', { relay: 'anybody', limits: { maxCarriedStrangers: 1 } });
      const options = { listen: false as const, bootstrap: relay.addresses };
      for (const name of ['Bob', 'Cat']) await town.run(await town.start(name, options));
      return waitingAt(town, options);
    },
    cause: /gives this node no relay address\. It is full/,
    remedy: /Name a further relay/,
  },
  {
    name: 'a relay whose proxy passes only its root on',
    make: (town) =>
      dialling({ listen: false, ...withoutPath(town.network, 'Ann', '/wait') }, { relay: 'anybody' })(town),
    cause: /gives this node no relay address\. The reservation fails/,
    remedy: /Its proxy must pass on all paths/,
  },
  {
    name: 'a friend without an address',
    make: async (town) => {
      const [ann, bob] = [await town.start('Ann'), await town.start('Bob')];
      await town.until(Promise.all([ann.pals.meet(bob.id), bob.pals.meet(ann.id)]));
      return saidAt(town, ann);
    },
    cause: /No link to \w{8}\. This node has no address of it/,
    remedy: /Redeem a fresh invite of it, or name it in `bootstrap`/,
  },
  {
    name: 'a friend behind a firewall',
    make: after((_, bob) => bob.close()),
    cause: /No link to \w{8} \(Bob\)\. No hearsay node answered at memory:\/\/bob-\d+/i,
    remedy: /behind a firewall or a NAT, give both nodes a relay in `bootstrap`/,
  },
  {
    name: 'a friend who listens on loopback',
    make: async (town) => {
      const { ann, bob } = await town.friends({ listen: 'memory://localhost:1' }, { listen: 'memory://localhost:2' });
      await town.until(bob.close());
      return saidAt(town, ann);
    },
    cause: /No hearsay node answered at memory:\/\/localhost:\d.*it listens only on loopback/,
    remedy: /leave out its `listen`/,
  },
  {
    name: 'a friend who has left its relay',
    make: async (town) => {
      const options = { listen: false as const, bootstrap: [(await town.main.start()).url] };
      const { ann, bob } = await town.friends(options, options);
      await town.until(bob.close());
      await town.pass(60_000);
      return saidAt(town, ann);
    },
    cause: /No link to \w{8} \(Bob\)\. .*memory:\/\/relay-\d+\/to\/…/,
    remedy: /check that both nodes reach its relay/,
  },
  {
    name: 'an inviter who is not running',
    make: async (town) => {
      const [ann, bob] = [await town.start('Ann'), await town.start('Bob')];
      const link = await town.until(bob.pals.invite());
      await town.until(bob.close());
      ann.pals.redeem(link, { wait: true }).catch(() => undefined);
      return saidAt(town, ann);
    },
    cause: /does not have it yet.*\nNo link to \w{8}, whose invite waits until both are online\. No hearsay node/,
    remedy: /that the node is running/,
  },
  {
    name: 'a friend with a new password',
    make: returning(() => ({ password: PASSWORD })),
    cause: /No link to \w{8} \(Bob\)\. .* does not have the same network password/,
    remedy: /Set the same `password`/,
  },
  {
    name: 'a friend with a wrong clock',
    make: returning(({ clock }) => ({
      clock: { now: () => clock.now() + 3 * DAY_MS, after: clock.after.bind(clock) },
    })),
    cause: /No link to \w{8} \(Bob\)\. The clocks are more than 24 hours apart/,
    remedy: /Set the wrong one/,
  },
  {
    name: 'a friend with a new id at the same address',
    make: async (town) => {
      const { ann, bob } = await town.friends();
      await town.until(bob.close());
      await town.start('Bob', {}, { ...newRemains('Bob'), listen: bob.remains.listen });
      return saidAt(town, ann);
    },
    cause: /No link to \w{8} \(Bob\)\. Another node answers at memory:\/\/bob-\d+/i,
    remedy: /redeem a fresh invite/,
  },
];

const WITHOUT_A_NEIGHBOUR = ISOLATIONS.map((row): SetUp => ({ ...row, make: () => row.make(new LonelyNodes()) }));

test.each([...BETWEEN_FRIENDS, ...WITHOUT_A_LINK, ...WITHOUT_A_NEIGHBOUR])(
  '`explain()` names the cause and the remedy of $name',
  async ({ make, cause, remedy }) => {
    const text = await make(new Programs());
    expect(text).toMatch(cause);
    expect(text).toMatch(remedy);
    expect(text).not.toMatch(new RegExp(`${PRIVATE}|${PASSWORD}|/[0-9a-f]{32}`));
  },
);

describe('the sentences on links', () => {
  test('a failed dial is never printed, and ends with a link', async () => {
    const town = new Programs();
    const { ann, bob } = await town.friends({ bootstrap: [town.main.url] });
    await town.until(bob.close());
    const { app } = await town.run(ann);
    expect((await app.explain()).match(/^No link to/gm)).toHaveLength(2);
    await town.main.start();
    await town.start('Bob', {}, bob.remains);
    await town.pass(60_000);
    expect(await app.explain()).toMatch(/^The app has no message yet.*$/);
    expect(printed).toEqual([]);
  });

  test('the bootstrap node of a topic is forgotten with the topic', async () => {
    const town = new Programs();
    const ann = await town.start('Ann');
    const topic = await town.until(ann.join({ name: 'chess', bootstrap: [NOBODY] }));
    const { app } = await town.run(ann);
    await town.until(topic.leave());
    expect(await app.explain()).not.toContain(NOBODY);
  });

  test('a relay does not look like a friend who was refused', async () => {
    const town = new Programs();
    const options = { listen: false as const, bootstrap: [(await town.main.start()).url] };
    const { ann, bob } = await town.friends(options, options);
    await town.run(bob);
    expect(await saidAt(town, ann)).toMatch(/^.*\n {2}\w{8} \(Bob\) has it\nLinked, but outside the app: \w{8}\..*$/);
  });

  test('silence at one address of a friend does not hide an answer at another', async () => {
    const town = new Programs();
    const listen = ['memory://bob-first', 'memory://bob-second'];
    const { ann, bob } = await town.friends({}, { listen });
    await town.until(bob.close());
    await town.start('Bob', { listen: listen.slice(0, 1), network: 'other' }, bob.remains);
    expect(await saidAt(town, ann)).toMatch(/No link to \w{8} \(Bob\)\. .* belongs to another network/);
  });

  test('many friends without a link get a bounded number of sentences', async () => {
    const town = new Programs();
    const ann = await town.start('Ann');
    await town.until(Promise.all(Array.from({ length: 20 }, () => ann.pals.meet(createIdentity().id))));
    const text = await (await town.run(ann)).app.explain();
    expect(text.match(/^No link to/gm)).toHaveLength(MAX_LINK_SENTENCES);
    expect(text).toMatch(/\nAnd 4 more\.$/);
  });

  test("a peer's reason for a refusal cannot begin a line", async () => {
    const refusal = (address: string): HearsayError => handshakeError({ reason: 'refused', detail: 'a\nb' }, address);
    expect(await waitingAt(new Programs(), failing(refusal))).toContain('refused the connection: a\\u{a}b.');
  });
});
