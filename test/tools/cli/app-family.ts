/** The stopped directories of an app with a relay, a group, a document, a photo and outboxes, over real sockets. */
import { randomBytes } from 'node:crypto';
import { afterEach, expect } from '@jest/globals';
import * as today from '../../../src/index.ts';
import { openDoc, whenSaved } from '../../../src/integrations/yjs/index.ts';
import { next } from '../../support/nodes.ts';
import { until } from '../../support/until.ts';
import { hearsay, newDir } from './processes.ts';

export interface Ended {
  readonly code: number | null;
  readonly output: readonly string[];
  readonly errors: string;
}

type Visitor = Awaited<ReturnType<AppFamily['come']>>;

const PHOTO = randomBytes(50_000);
const marks = today.defineMarks({ line: String });
const opened: today.HearsayNode[] = [];
afterEach(async () => {
  for (const node of opened.splice(0).reverse()) await node.close();
});

async function start(options: today.NodeOptions): Promise<today.HearsayNode> {
  const node = await today.createNode({ direct: false, storeForFriends: false, ...options });
  opened.push(node);
  return node;
}

/**
 * Only the relay has the message "last" of Ann's lost phone. Ann and Bob have each left the other a line in their
 * outboxes.
 */
export class AppFamily {
  readonly ann: string = newDir();
  readonly bob: string = newDir();
  phone!: today.PeerId;
  relay!: today.HearsayNode;
  readonly #relayDir = newDir();
  readonly #lines = new Map<string, string[]>();
  #keepers = ['ws://127.0.0.1:0'];

  static async start(): Promise<AppFamily> {
    const family = new AppFamily();
    await family.#startRelay();
    await family.#furnish();
    return family;
  }

  async #startRelay(): Promise<void> {
    const storeForAnybody = { maxBytes: 2 ** 26 };
    this.relay = await start({ dir: this.#relayDir, listen: this.#keepers, relay: 'anybody', storeForAnybody });
    this.#keepers = this.relay.addresses.slice(0, 1).map((address) => address.replace(/#.*/, ''));
  }

  async #furnish(): Promise<void> {
    const ann = await this.come(this.ann);
    await ann.group.send(await ann.group.attach(PHOTO));
    const doc = openDoc(ann.group, 'rules');
    doc.getText().insert(0, 'No dogs.');
    await whenSaved(doc);
    const invite = await ann.group.invite();
    const bob = await this.come(this.bob, {}, (node) => node.accept(invite));
    await bob.node.pals.redeem(await ann.node.pals.invite());
    const link = await ann.node.me.link({ confirm: () => true });
    const phone = await this.come(newDir(), { link }, (node) => until(() => node.groups.includes('home')));
    this.phone = phone.node.id;
    await next(bob.group.people$, (people) => people.some(({ devices }) => devices.includes(this.phone)));
    await until(() => phone.texts().length > 0 && bob.node.pals.mutuals().includes(this.phone));
    await phone.leave();
    await bob.leave();
    await ann.app.publish('line', 'for Bob');
    await ann.leave();
    await this.#publishUnread();
    const again = await this.come(phone.dir);
    await again.group.send('last');
    await again.leave();
  }

  /** Bob hears nobody, so Ann's line stays at the relay. */
  async #publishUnread(): Promise<void> {
    const node = await this.#node(this.bob);
    const app = await node.run('chat', today.withGossip({}, { marks, hear: { label: 'nobody' } }));
    await app.publish('line', 'for Ann');
    await next(app.status$, ({ unconfirmed }) => unconfirmed === 0);
    await node.close();
  }

  #node(dir: string, options?: today.NodeOptions): Promise<today.HearsayNode> {
    const name = { [this.ann]: 'Ann', [this.bob]: 'Bob' }[dir];
    return start({ dir, listen: false, keepers: this.#keepers, outbox: true, ...(name && { name }), ...options });
  }

  /** @param join brings the group to a new node */
  async come(dir: string, options?: today.NodeOptions, join?: (node: today.HearsayNode) => Promise<unknown>) {
    const node = await this.#node(dir, options);
    await join?.(node);
    const group = await node.group('home');
    const lines = this.#lines.get(dir) ?? [];
    this.#lines.set(dir, lines);
    const onAgent: today.Agent['onAgent'] = (wire, sign) => void lines.push(String(marks.heard(wire, sign)?.data));
    const app = await node.run('chat', today.withGossip({ onAgent }, { marks, hops: 1, hear: 'mutuals' }));
    const leave = async (): Promise<void> => {
      await next(group.keepers$, (keepers) => keepers.some(({ hasAll }) => hasAll));
      await next(app.status$, ({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
      await node.close();
    };
    return { dir, node, group, app, lines, leave, texts: () => group.history.map(({ data }) => data) };
  }

  async visit(dir: string, work: (visitor: Visitor) => Promise<unknown>): Promise<void> {
    const visitor = await this.come(dir);
    await work(visitor);
    await visitor.node.close();
  }

  async withoutRelay<T>(work: () => Promise<T>): Promise<T> {
    await this.relay.close();
    const result = await work();
    await this.#startRelay();
    return result;
  }

  /** Runs the command on Ann's directory, in a process that has not imported Yjs. */
  async command(args: readonly string[], input?: string): Promise<Ended> {
    const running = hearsay(...args, '-d', this.ann);
    if (input !== undefined) running.write(input);
    running.hangUp();
    const { code } = await running.ended;
    return { code, output: running.output, errors: running.errors };
  }

  expectPhoneOut(): Promise<void> {
    const isOut = (people: readonly today.Person[]) => !people.some(({ devices }) => devices.includes(this.phone));
    return this.visit(this.bob, ({ group }) => next(group.people$, isOut));
  }

  async expectContent({ group }: Visitor): Promise<void> {
    const doc = openDoc(group, 'rules');
    await until(() => doc.getText().toJSON() === 'No dogs.');
    const blob = await group.file(group.history[0]!.data as today.Attachment).blob();
    expect(PHOTO.equals(Buffer.from(await blob.arrayBuffer()))).toBe(true);
  }

  /** Bob comes first, since Ann's app would upload an erased outbox again. */
  async expectNothingLost(): Promise<void> {
    await this.visit(this.bob, ({ lines }) => until(() => lines.includes('for Bob')));
    await this.visit(this.ann, async (ann) => {
      await until(() => ann.lines.includes('for Ann'));
      await this.expectContent(ann);
    });
  }
}
