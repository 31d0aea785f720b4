/** What an outbox has begun can outlast its node, since a close waits only so long for a disk or a handler. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { KeeperSession } from '../../../src/extensions/outbox/relays/keeper-session.ts';
import { Town, Visitor } from './visitors.ts';
import '../../support/cheap-scrypt.ts';

afterEach(() => void jest.restoreAllMocks());

/** The request of this number gets its answer only when the caller says so. */
function holdAnswer(number: number) {
  const held = { isMade: false, release: () => {} };
  const released = new Promise<void>((resolve) => (held.release = resolve));
  let made = 0;
  for (const name of ['follow', 'read', 'write', 'poke'] as const) {
    const request = KeeperSession.prototype[name] as (...given: unknown[]) => Promise<never>;
    jest.spyOn(KeeperSession.prototype, name).mockImplementation(async function (this: KeeperSession, ...given) {
      const isHeld = (made += 1) === number;
      held.isMade ||= isHeld;
      const answer = await request.apply(this, given);
      if (isHeld) await released;
      return answer;
    });
  }
  return held;
}

/** Ann has a backup, and knows Bob's list of devices. His outbox has news of trust, and a line. */
async function beforeVisit() {
  const town = await new Town().startRelay();
  const [ann, lost] = await town.line(['Ann', 'Bob']);
  const [restored, bob] = [new Visitor('Phone'), new Visitor('Next')];
  await town.visit(lost, async () => (bob.options = { outbox: true, backup: await lost.node.me.backup() }));
  await town.visit(bob);
  await town.visit(ann, async () => (restored.options = { outbox: true, backup: await ann.node.me.backup() }));
  bob.options = { outbox: true, name: 'Robert' };
  await town.visit(bob, () => bob.chat.say('hello'));
  return { town, usual: ann, restored };
}

// Jest fails a test for an unhandled rejection, which would end a user's process.
test.each(['usual', 'restored'] as const)(
  'a %s phone survives each answer that comes after its close',
  async (kind) => {
    let number = 0;
    for (let isMade = true; isMade;) {
      const { town, [kind]: phone } = await beforeVisit();
      const held = holdAnswer((number += 1));
      await town.visit(phone, () => phone.chat.say('back'));
      await town.main.stop();
      held.release();
      await town.pass(1);
      expect(town.clock.timers).toBe(0);
      isMade = held.isMade;
      jest.restoreAllMocks();
    }
    expect(number).toBeGreaterThan(5);
  },
);
