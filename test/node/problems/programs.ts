/** Programs like the README's, on nodes that print their problems. */
import { afterEach, beforeEach, jest } from '@jest/globals';
import * as z from 'zod';
import { handlers, withGossip, type GossipApp, type HearsayNode, type SharingOptions } from '../../../src/index.ts';
import { PROBLEMS } from '../../../src/node/problems/problems-option.ts';
import { loadSentences } from '../../../src/node/problems/problems.ts';
import { Town } from '../../extensions/outbox/visitors.ts';
import { befriend, type Remains, type TestOptions } from '../../support/nodes.ts';

export const PRIVATE = 'private text';
export const printed: string[] = [];

beforeEach(async () => {
  // The manual clock would not wait for the import.
  await loadSentences();
  printed.length = 0;
  jest.spyOn(console, 'warn').mockImplementation((line: string) => void printed.push(line));
});
afterEach(() => void jest.restoreAllMocks());

export interface Program extends SharingOptions {
  readonly name?: string;
  readonly event?: string;
  readonly schema?: unknown;
  readonly onLine?: (text: string) => unknown;
}

export class Programs extends Town {
  start(name: string, options: TestOptions = {}, remains?: Remains) {
    const printing = { ...options, [PROBLEMS]: {} };
    return this.until(this.node(name, remains, printing));
  }

  async friends(atAnn?: TestOptions, atBob?: TestOptions) {
    const [ann, bob] = [await this.start('Ann', atAnn), await this.start('Bob', atBob)];
    await this.until(befriend(ann, bob));
    return { ann, bob };
  }

  async run(node: HearsayNode, program: Program = {}) {
    const { name = 'chat', event = 'line', schema = z.string(), onLine = () => undefined, ...sharing } = program;
    const chat = { say(_data: unknown): void {}, onLine };
    const target = handlers(chat, { [event]: { send: 'say', receive: 'onLine' } });
    const agent = withGossip(target as never, { events: { [event]: schema }, hops: 2, ...sharing } as never);
    const app = (await this.until(node.run(name, agent))) as unknown as GossipApp;
    await this.pass(5_000);
    /** @returns what `explain` says a little later */
    const say = async (data: unknown = PRIVATE): Promise<string> => {
      chat.say(data);
      await this.pass(5_000);
      return app.explain();
    };
    return { app, chat, say };
  }

  /** Ann says a line while Bob is there. */
  async together(atAnn: Program, atBob: Program = {}, data?: unknown): Promise<string> {
    const { ann, bob } = await this.friends();
    await this.run(bob, atBob);
    return (await this.run(ann, atAnn)).say(data);
  }

  /** Ann says a line while Bob is away, and he comes after she has left. */
  async apart(atAnn: TestOptions, atBob: TestOptions, ofBob: Program = {}): Promise<string> {
    const { ann, bob } = await this.friends(atAnn, atBob);
    await this.run(bob, ofBob);
    const { say } = await this.run(ann);
    await this.until(bob.close());
    const text = await say();
    await this.until(ann.close());
    await this.run(await this.start('Bob', atBob, bob.remains), ofBob);
    return text;
  }

  async withOutbox(relay = this.main): Promise<TestOptions> {
    return { outbox: true, keepers: [(await relay.start()).url] };
  }
}
