/** Outboxes beside the nodes and relays of earlier releases that use none, over real sockets. */
import { describe, expect, test } from '@jest/globals';
import * as today from '../../../src/index.ts';
import { closedLater, relayOptions } from '../keepers/server/open/earlier-clients.ts';
import { newDir } from '../../store/keeper/embedded.ts';
import { befriend, next } from '../../support/nodes.ts';
import { FIFTH, SEVENTH, SIXTH, versionOf } from '../../support/version.ts';

class Person {
  readonly got: string[] = [];
  readonly refusals: string[] = [];
  node!: today.HearsayNode;
  app!: today.GossipApp;
  readonly #dir = newDir();

  async start(hearsay: typeof today, options: Partial<today.NodeOptions> = {}): Promise<this> {
    const given = { dir: this.#dir, listen: 'ws://127.0.0.1:0', direct: false, storeForFriends: false, ...options };
    this.node = closedLater(await hearsay.createNode(given));
    this.node.events$.subscribe((event) => event.type === 'keeper-refused' && this.refusals.push(event.reason));
    const marks = hearsay.defineMarks({ line: String });
    const onAgent: today.Agent['onAgent'] = (wire, sign) => {
      const heard = marks.heard(wire, sign);
      if (heard?.mark === 'line') this.got.push(heard.data);
    };
    this.app = (await this.node.run('chat', hearsay.withGossip({ onAgent }, { marks, hops: 2 }))) as never;
    return this;
  }

  async gets(text: string): Promise<void> {
    if (!this.got.includes(text)) await next(this.app.received$, ({ data }) => data === text);
  }

  async say(text: string): Promise<void> {
    await this.app.publish('line', text);
    await next(this.app.status$, ({ unconfirmed }) => unconfirmed === 0);
  }
}

const BEFORE_OUTBOXES: [string, string][] = [
  ['0.5', FIFTH],
  ['0.6', SIXTH],
];

describe.each<[string, string]>([...BEFORE_OUTBOXES, ['0.7 without `outbox`', SEVENTH]])('release %s', (_, commit) => {
  test('a friend of it gets each line once over a link, also one that came through an outbox', async () => {
    const relay = closedLater(await today.createNode(relayOptions()));
    const options = { keepers: relay.addresses, outbox: true };
    const [ann, bob] = [await new Person().start(today, options), await new Person().start(today, options)];
    const old = await new Person().start(await versionOf(commit));
    for (const other of [ann, old]) await befriend(other.node, bob.node);
    await ann.say('first');
    await old.gets('first');
    await bob.node.close();
    await ann.say('second');
    await ann.node.close();
    await bob.start(today, options);
    await old.gets('second');
    await old.app.publish('line', 'answer');
    await bob.gets('answer');
    await bob.say('last');
    await old.gets('last');
    await bob.node.close();
    await ann.start(today, options);
    await Promise.all([ann.gets('answer'), ann.gets('last')]);
    expect([old.got, ann.got]).toEqual([
      ['first', 'second', 'last'],
      ['answer', 'last'],
    ]);
  });
});

describe.each(BEFORE_OUTBOXES)('release %s', (_, commit) => {
  test('with a relay of it, a node says so once, and gossips over links', async () => {
    const relay = closedLater(await (await versionOf(commit)).createNode(relayOptions()));
    const options = { keepers: relay.addresses, outbox: true };
    const [ann, bob] = [await new Person().start(today, options), await new Person().start(today, options)];
    await befriend(ann.node, bob.node);
    await ann.say('hello');
    await bob.gets('hello');
    expect([ann.refusals, ann.node.metrics().outbox?.keepers[0]?.state]).toEqual([['no-outboxes'], 'outdated']);
  });
});
