import { expect, test } from '@jest/globals';
import type { GroupCore } from '../../../../src/extensions/groups/core/group-core.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { identityFromSeed } from '../../../../src/transport/identity.ts';
import { coreOf } from '../support/world.ts';

const [ann, bob, cat] = [1, 2, 3].map((number) => identityFromSeed(new Uint8Array(32).fill(number)));

test('a message by somebody whom we do not know yet comes again as soon as we know them', () => {
  const secret = new Uint8Array(32);
  const cores = new Map<PeerId, GroupCore>();
  for (const identity of [ann!, bob!, cat!])
    cores.set(
      identity.id,
      coreOf(identity, 'a friend', { creator: ann!.id, secret, rules: 3 }, new Map(), 0, () => secret),
    );
  const shownByBob: unknown[] = [];
  const toBob: (() => void)[] = [];
  /** Runs an event, and everything that members answer. What goes to Bob waits. */
  const act = (by: PeerId, run: (core: GroupCore) => unknown): void => {
    const { updates: news, unicasts: told, published } = cores.get(by)!.during(0, () => void run(cores.get(by)!));
    for (const one of news)
      if (by === bob!.id && one.type === 'messages') shownByBob.push(...one.entries.map(({ data }) => data));
    for (const { to, sealed } of told) {
      const deliver = (): void => act(to, (core) => core.neighbours.received(by, sealed));
      if (to === bob!.id) toBob.push(deliver);
      else deliver();
    }
    for (const [mark, sealed] of published)
      for (const to of cores.keys()) if (to !== by) act(to, (core) => core.broadcasts.receive(mark, sealed));
  };
  const letBobHear = (): void => {
    for (let deliver = toBob.shift(); deliver !== undefined; deliver = toBob.shift()) deliver();
  };
  const meet = (one: PeerId, other: PeerId): void => {
    act(one, (core) => core.sync.met(other));
    act(other, (core) => core.sync.met(one));
  };
  act(ann!.id, (core) => core.membership.admit(bob!.id, false, 'Bob'));
  meet(ann!.id, bob!.id);
  letBobHear();

  act(ann!.id, (core) => core.membership.admit(cat!.id, false, 'Cat'));
  meet(ann!.id, cat!.id);
  act(cat!.id, (core) => core.append({ data: 'hello' }));
  expect(shownByBob).toEqual([]);
  letBobHear();
  expect(shownByBob).toEqual(['hello']);
});
