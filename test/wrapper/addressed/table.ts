/** A bot and its friends Ann and Cat, whose chat has lines for all and notes for some. */
import {
  handlers,
  withGossip,
  type Agent,
  type AgentEvent,
  type GossipApp,
  type ItemAudience,
  type Sender,
} from '../../../src/index.ts';
import { Visitor } from '../../extensions/outbox/visitors.ts';
import { SmallTown } from '../../runtime/host/small-journal.ts';
import { befriend, type TestOptions } from '../../support/nodes.ts';

export interface Note {
  readonly text: string;
  readonly for?: ItemAudience;
}

export const NOTE = { schema: (data: unknown) => data as Note, audience: (note: Note) => note.for as ItemAudience };
export const only = ({ id }: Visitor): ItemAudience => ({ to: [{ person: id }] });
export const FAMILY: ItemAudience = { to: [{ label: 'family' }] };

export class Player extends Visitor {
  /** The options of the event `note`. */
  note: object = NOTE;
  onLine: ((text: string, sender: Sender) => unknown) | undefined;

  override async run(): Promise<void> {
    const chat = {
      onLine: (text: string, sender: Sender) => (this.onLine ? this.onLine(text, sender) : void this.got.push(text)),
      onNote: ({ text }: Note) => void this.got.push(text),
    };
    const target = handlers(chat, { line: { receive: 'onLine' }, note: { receive: 'onNote' } });
    const options = { events: { line: { schema: String, signed: true }, note: this.note }, ...this.sharing };
    this.app = (await this.node.run('chat', withGossip(target, options as never))) as unknown as GossipApp;
    this.app.events$.subscribe((event) => this.events.push(event));
  }

  say(text: string): Promise<unknown> {
    return this.app.publish('line', text);
  }

  whisper(text: string, audience: unknown): Promise<unknown> {
    return this.app.publish('note', { text, for: audience });
  }

  /** The sum of the counts of these events. */
  counted(wanted: string): number {
    const events = (this.events as AgentEvent[]).filter(({ name }) => name === wanted);
    return events.reduce((sum, { count = 0 }) => sum + count, 0);
  }
}

export class Table extends SmallTown {
  options: TestOptions = { outbox: false };

  /** With `outbox`, nobody can be dialled. All are online at the end. */
  static async seated(way: 'link' | 'outbox' = 'link', prepare?: (player: Player) => void) {
    const table = new Table();
    table.keepers = way === 'link' ? [] : table.keepers;
    if (way === 'outbox') table.options = { outbox: true };
    if (way === 'outbox') await table.startRelay();
    const [bot, ann, cat] = [
      await table.add('bot', prepare),
      await table.add('ann', prepare),
      await table.add('cat', prepare),
    ];
    for (const friend of [ann, cat]) await table.until(befriend(bot.node, friend.node));
    await table.pass(5_000);
    return { table, bot, ann, cat };
  }

  async add(name: string, prepare?: (player: Player) => void): Promise<Player> {
    const player = new Player(name);
    player.options = this.options;
    prepare?.(player);
    await this.come(player);
    return player;
  }

  /** Links a further device of this user. */
  async link(user: Player, prepare?: (player: Player) => void): Promise<Player> {
    const link = await this.until(user.node.me.link({ confirm: () => true }));
    const device = await this.add(`${user.name}-2`, (player) => {
      player.options = { ...this.options, link };
      prepare?.(player);
    });
    device.options = this.options;
    await this.pass(30_000);
    return device;
  }

  /** Lets the calls end, and their messages arrive. */
  async after(...calls: readonly Promise<unknown>[]): Promise<void> {
    await this.until(Promise.all(calls));
    await this.pass(10_000);
  }

  /** Runs another app in place of the player's own. */
  async replace(player: Player, agent: Agent): Promise<void> {
    await this.until(player.app.close());
    const run = async (): Promise<void> => {
      player.app = (await player.node.run('chat', agent)) as unknown as GossipApp;
      player.app.events$.subscribe((event) => player.events.push(event));
    };
    await this.until(run());
    await this.pass(60_000);
  }

  async restart(player: Player): Promise<void> {
    await this.leave(player);
    await this.come(player);
  }
}
