/** Two connected routers without hosts. A test answers for the agents, and can cut the link. */
import type { Subscriber } from '../../src/runtime/host/subscriptions/incoming-subscriptions.ts';
import type { Watcher } from '../../src/runtime/common/remote-agent-interfaces.ts';
import type { PeerId } from '../../src/base/ids.ts';
import { nodeLimits } from '../../src/base/limits.ts';
import { MessageRouter } from '../../src/network/peers/wire/message-router.ts';
import { ManualClock } from './clock.ts';

export const ANN = 'a'.repeat(64) as PeerId;
export const BOB = 'b'.repeat(64) as PeerId;
export const TOPIC = 'c'.repeat(32);

export class RouterPair {
  readonly clock = new ManualClock();
  readonly log: string[] = [];
  up = false;
  congested = false;
  served: Subscriber[] = [];
  answerWatch: (answer: (refused?: string) => void) => void = (answer) => answer();
  answerPoke: (answer: (refused?: string) => void) => void = (answer) => answer();
  barriers: (() => void)[] = [];
  holdBarriers = false;
  readonly ann: MessageRouter = this.#router('ann', BOB);
  readonly bob: MessageRouter = this.#router('bob', ANN);

  #router(name: 'ann' | 'bob', other: PeerId): MessageRouter {
    return new MessageRouter({
      clock: this.clock,
      limits: nodeLimits({ maxWatchesPerPeer: 2, maxPendingPokes: 2 }),
      links: {
        send: (_peer, bytes, rest) => {
          if (this.up)
            this[name === 'ann' ? 'bob' : 'ann'].received(
              name === 'ann' ? ANN : BOB,
              rest === undefined ? bytes : Buffer.concat([bytes, rest]),
            );
          return this.up;
        },
        congested: () => this.congested,
      },
      names: { of: (_peer, topic) => topic, read: (_peer, name) => name, forget: () => undefined },
      want: (_peer, wanted) => this.log.push(`${name} ${wanted ? 'wants' : 'no longer wants'} ${other[0]}`),
      misbehaved: (_peer, reason) => this.log.push(`${name}: ${reason}`),
      unknown: (_peer, bytes) => this.log.push(`${name} does not know a message of ${bytes}`),
      watched: (_topic, subscriber, answer) => {
        this.served.push(subscriber);
        this.answerWatch(answer);
      },
      poked: (_topic, _src, mark, _payload, answer) => {
        this.log.push(`${name} poked ${mark}`);
        this.answerPoke(answer);
      },
      record: (_peer, record) => this.log.push(`${name} got a record of ${record.length}`),
      overlay: () => undefined,
      find: () => undefined,
      barrier: (done) => {
        if (this.holdBarriers) this.barriers.push(done);
        else done();
      },
    });
  }

  connect(): void {
    this.up = true;
    this.ann.linkUp(BOB);
    this.bob.linkUp(ANN);
  }

  cut(): void {
    this.up = false;
    this.ann.linkDown(BOB);
    this.bob.linkDown(ANN);
  }

  watcher(name: string): Watcher {
    return {
      acked: (refused) => this.log.push(`${name} acked ${refused ?? 'ok'}`),
      fact: (mark, payload) => this.log.push(`${name} fact ${mark} ${payload.length}`),
      rumors: (frame) => this.log.push(`${name} rumors ${frame.length}`),
      lost: () => undefined,
      kicked: (reason) => this.log.push(`${name} kicked ${reason}`),
    };
  }
}
