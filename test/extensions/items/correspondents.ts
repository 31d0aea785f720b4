/** People who talk about Ann's tent through a relay, and visit one at a time. */
import { defineMarks } from '../../../src/index.ts';
import { FakePush } from '../keepers/server/open/fake-push.ts';
import { Relay } from '../outbox/visitors.ts';
import { DAY_MS, schemas, Town, type Lender, type Setup } from './lenders.ts';

export const direct = defineMarks({ ...schemas, claim: { ...schemas.claim, direct: true, notify: true } });

/** Answers the other end's latest message, or else asks about the tent. */
export function write(one: Lender, text: string, mark: 'claim' | 'answer' = 'claim'): Promise<string> {
  const { address } = one.app.replies().findLast(({ isMine }) => !isMine) ?? one.item('tent');
  return one.app.reply(address, mark, text);
}

export class Correspondents extends Town {
  readonly relay = new Relay(this, 'relay');
  readonly push = (this.relay.push = new FakePush());

  /** Ann's offer has reached Cat through Bob, and all have left. */
  static async meet(setup: Setup = { marks: direct }) {
    const town = new Correspondents();
    await town.relay.start();
    const node = { outbox: true, keepers: [town.relay.url] };
    const [ann, bob, cat] = await town.line(['Ann', 'Bob', 'Cat'], { node, ...setup });
    await ann.post('tent');
    await town.settle();
    await town.stop(ann, bob, cat);
    return { town, ann, bob, cat };
  }

  /** @returns the replies that the visitor has in the end */
  async visit(one: Lender, work?: () => unknown): Promise<string> {
    await this.start(one);
    await this.pass(2_000);
    await this.until(Promise.resolve(work?.()));
    await this.pass(2_000);
    const letters = one.letters.join();
    await this.stop(one);
    return letters;
  }

  says(one: Lender, text: string, mark?: 'answer'): Promise<string> {
    return this.visit(one, () => write(one, text, mark));
  }

  async skipDays(days: number): Promise<void> {
    await this.relay.stop();
    this.clock.advance(days * DAY_MS);
    await this.relay.start();
  }
}
