/** Visitors whose journals are small enough to be truncated in a test. */
import { MemoryLevel } from 'memory-level';
import { save, type HearsayError } from '../../../src/index.ts';
import { named, Town, type Visitor } from '../../extensions/outbox/visitors.ts';

export const WINDOW = 2 ** 18;
export const LARGE = WINDOW / 32;

export const linesOf = ({ got }: Visitor): readonly string[] => got.map((text) => text.trimEnd());

export const countOf = (one: Visitor, name: string): number =>
  named(one, name).reduce((sum, event) => sum + (event as { count: number }).count, 0);

export class SmallTown extends Town {
  #said = 0;

  async friends<const Names extends readonly string[]>(names: Names, outbox: boolean) {
    if (outbox) await this.startRelay();
    else this.keepers = [];
    return this.line(names, { outbox, limits: { maxPayloadWindowBytes: WINDOW, handlerTimeoutMs: 1e9 } });
  }

  /** Publishes until the first refusal. @returns the lines that were taken, without their padding */
  publish(one: Visitor, count: number, bytes = 0): Promise<readonly string[]> {
    const taken: string[] = [];
    const all = async (): Promise<void> => {
      while (taken.length < count) {
        const line = `${(this.#said += 1)}`;
        await one.app.publish('line', line.padEnd(bytes));
        taken.push(line);
      }
    };
    const refused = (error: HearsayError) => (error.code === 'HEARSAY_OVERLOADED' ? taken : Promise.reject(error));
    return this.until(all().then(() => taken, refused));
  }

  /** Another app of the node saves this many windows. */
  async fill({ node }: Visitor, windows: number): Promise<void> {
    const app = await this.until(node.run('drafts', { onPoke: ({ data }) => save('draft', data) }));
    for (let at = 0; at < 8 * windows; at += 1) await this.until(app.poke('save', `${at}`.padEnd(WINDOW / 8)));
    await this.pass(2_000);
    await this.until(app.close());
  }

  /** Leaves the disk as it is now, and forgets the events of the close. */
  async crash(one: Visitor): Promise<void> {
    const view = { keyEncoding: 'view', valueEncoding: 'view' };
    const [events, got] = [one.events.length, one.got.length];
    const entries = await (one.remains.store as MemoryLevel).iterator(view).all();
    await this.leave(one);
    one.events.length = events;
    one.got.length = got;
    const store = new MemoryLevel();
    await store.batch(
      entries.map(([key, value]) => ({ type: 'put', key, value })),
      view,
    );
    Object.assign(one.remains, { store });
  }

  /** Both come, stay until they have exchanged all, and leave. */
  async meet(...all: readonly Visitor[]): Promise<void> {
    for (const one of all) await this.come(one);
    await this.pass(20_000);
    for (const one of all) await this.leave(one);
  }
}
