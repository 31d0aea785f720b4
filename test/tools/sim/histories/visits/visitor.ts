/** A device with `outbox: true`, and its apps: an agent with lines, offers and answers, and perhaps a list. */
import * as z from 'zod/mini';
import { save, type Agent } from '../../../../../src/base/agent.ts';
import type { Backup } from '../../../../../src/groups/devices/backup/backup.ts';
import { defineMarks } from '../../../../../src/marks/define-marks.ts';
import type { NodeOptions } from '../../../../../src/node/options.ts';
import type { GossipApp, ObjectApp } from '../../../../../src/node/running-app.ts';
import type { GossipConfig } from '../../../../../src/wrapper/config.ts';
import { withGossip } from '../../../../../src/wrapper/with-gossip.ts';
import { DAY } from '../world.ts';
import { Computer } from './computer.ts';
import { postSchemas } from './posts.ts';
import type { Relay } from './relay.ts';
import { talkSchemas } from './talk.ts';

export const OFFER_LIFE_MS = 50 * DAY;

const Text = z.object({ text: z.string(), ballast: z.string() });
const Offer = z.object({ id: z.string(), text: z.string(), ballast: z.string() });
const schemas = { line: Text, offer: { schema: Offer, key: 'id', ttlMs: OFFER_LIFE_MS }, answer: Text } as const;
const COUNTED_MARKS = ['line', 'answer', 'rumor', 'word'];
const PLAIN = defineMarks(schemas);
const SIGNED = defineMarks({ ...schemas, offer: { ...schemas.offer, signed: true } });

/** A saved value, so it returns to a backup together with the seen-set. */
export interface Handled {
  readonly times: number;
  readonly step: number;
}

export class Visitor extends Computer {
  app!: GossipApp<typeof schemas>;
  config!: GossipConfig;
  /** The last values of its streams. */
  readonly emitted: { offers?: unknown; replies?: unknown } = {};
  list: { readonly app: ObjectApp<{ add: (text: unknown) => string }>; readonly texts: string[] } | undefined;
  /** Its owner has removed it, and it goes on visiting. */
  isRemoved = false;
  /** Its status said `isKeeperFull` at its last visit. */
  isFull = false;
  /** The last step in which it returned to a copy of its disk. */
  restoredStep = -1;

  /** It runs the second version of the app with posts. */
  isUpdated = false;
  /** The addresses that its page names. By default, those of all relays. */
  keepers: readonly string[] | undefined;
  /** The relays that it has named at any start. */
  readonly visited = new Set<Relay>();
  backup:
    { readonly ownLines: readonly string[]; readonly file: Backup; readonly mutuals: readonly Visitor[] } | undefined;
  /** The lines that its backup's maker had written. The restored seen-set has them, and no handler gets them. */
  ownLines: readonly string[] = [];
  /** The mutual friends of the device that it was restored or linked from, until it has news of each. */
  inherited = new Set<Visitor>();

  get relays(): readonly Relay[] {
    return this.keepers?.flatMap((url) => this.town.relayAt(url) ?? []) ?? this.town.relays;
  }

  /** It is connected to all its relays, and they answer in time. */
  get isServed(): boolean {
    const isReady = this.node!.metrics().outbox?.keepers.every(({ state }) => state === 'ready') === true;
    return isReady && this.relays.every(({ isPrompt }) => isPrompt);
  }

  /** Its page says "You can close this tab". */
  get mayClose(): boolean {
    const statuses = [this.app.status, ...(this.list === undefined ? [] : [this.list.app.status])];
    return statuses.every(({ unconfirmed, isSyncing }) => unconfirmed === 0 && isSyncing !== true);
  }

  get person(): string {
    return this.label.replace(/\d+$/, '');
  }

  /** The lines and answers that its agent has handled, by their texts. */
  get handled(): ReadonlyMap<string, Handled> {
    return this.app.peek('/') as ReadonlyMap<string, Handled>;
  }

  async start(options: Partial<NodeOptions> = {}): Promise<void> {
    const { town } = this;
    for (const relay of this.relays) this.visited.add(relay);
    const keepers = this.keepers ?? town.relays.map(({ address }) => address);
    const node = await this.boot({ name: this.person, keepers, outbox: true, ...options });
    const talk = town.hasTalk && talkSchemas(town.isDirect);
    const withPosts =
      town.hasPosts && defineMarks({ ...schemas, ...postSchemas(this.isUpdated, town.isSigned), ...talk });
    const marks = (withPosts || (town.isSigned ? SIGNED : PLAIN)) as typeof PLAIN;
    this.app = await this.call(
      node.run('chat', withGossip(this.#agent(marks), { marks, hops: town.hops, ...town.passing })),
    );
    this.app.config$.subscribe((config) => (this.config = config));
    town.follow(this);
    if (!town.hasList) return;
    const texts: string[] = [];
    const object = { add: (text: string) => void texts.push(text.trimEnd()) };
    const wrapped = withGossip(object, { methods: { add: String }, reset: () => void texts.splice(0), hops: 1 });
    this.list = { app: (await this.call(node.run('list', wrapped))) as never, texts };
  }

  #agent(marks: typeof PLAIN): Agent {
    return {
      onAgent: (wire, sign, { saved }) => {
        const heard = marks.heard(wire, sign);
        if (heard === undefined || !COUNTED_MARKS.includes(heard.mark)) return undefined;
        const { text } = heard.data as z.infer<typeof Text>;
        const times = ((saved.get(text) as Handled | undefined)?.times ?? 0) + 1;
        this.town.handled(this, heard.mark, text, times);
        return save(text, { times, step: this.town.step });
      },
      onWatch: () => undefined,
      onPeek: (_path, { saved }) => new Map(saved),
    };
  }
}
