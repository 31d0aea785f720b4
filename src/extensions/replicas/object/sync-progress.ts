/** A running object's side of `app.status` among friends. */
import type { Bowl, Effect, ObjectTask } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Confirmation, ObjectProgress } from '../../../base/object-exchange.ts';
import { hostOf } from '../../../base/wrapper-host.ts';
import { readConfig } from '../../../wrapper/gossip-config-accessors.ts';
import { selected } from '../../../wrapper/core/hear-tell-peer-policy.ts';
import { inAudience } from './audience.ts';
import type { Call } from './call-codec.ts';
import type { CatchUp } from './catch-up.ts';
import { catchUpOf } from './running-catch-ups.ts';
import { NOBODY, UnconfirmedCalls, UNSIGNED } from './unconfirmed-calls.ts';

const ANYBODY = 'anybody';
/** With `replay: false`, a call reaches only the subscriptions that began by the rumor number after this prefix. */
const SUBSCRIBED_BY = 'since ';

interface Replica {
  readonly isBehind: boolean;
  readonly undone: { readonly flags: object };
}

export class SyncProgress implements ObjectProgress<ObjectTask> {
  readonly #bowl: Bowl;
  readonly #catchUp: CatchUp | undefined;
  readonly #replica: Replica;
  readonly #calls: UnconfirmedCalls;

  /** @param bowl of the start. Its saved values and trust are live views */
  constructor(replica: Replica, bowl: Bowl) {
    this.#bowl = bowl;
    this.#catchUp = catchUpOf(bowl);
    this.#replica = replica;
    this.#calls = new UnconfirmedCalls(bowl.saved);
  }

  get unconfirmed(): number {
    return this.#calls.count;
  }

  get awaitsAcks(): boolean {
    return !this.#calls.isEmpty;
  }

  get isInOrder(): boolean {
    return !this.#replica.isBehind;
  }

  get pages(): ObjectProgress<ObjectTask>['pages'] {
    const left = this.#catchUp?.pages.left;
    return left === undefined ? undefined : { done: this.#catchUp!.log.size, total: this.#catchUp!.log.size + left };
  }

  get flags(): object {
    return this.#replica.undone.flags;
  }

  get isLacking(): boolean {
    return this.#catchUp?.receiver.isLacking === true;
  }

  get omitsBlocked(): boolean {
    return this.#catchUp?.receiver.omitsBlocked === true;
  }

  get hearsNobody(): boolean {
    const { hear } = readConfig(this.#bowl);
    // A pal who has yet to add us back is somebody to wait for.
    return hear !== 'anybody' && selected(hear === 'mutuals' ? 'targets' : hear, this.#bowl).length === 0;
  }

  pagingOf(peer: PeerId): 'paging' | 'done' | undefined {
    return this.#catchUp?.receiver.progressOf(peer);
  }

  isServed(peer: PeerId): boolean {
    return this.#catchUp?.sender.isServed(peer) ?? true;
  }

  confirmationBy(peer: PeerId, since: number, isHolding: boolean): Confirmation<ObjectTask> | undefined {
    const leftOut = this.#catchUp?.sender.leftOutBy(peer);
    if (leftOut === 'all') return undefined;
    const totals = this.#calls.totals((audience) => {
      if (audience === ANYBODY || audience === NOBODY) return audience === ANYBODY;
      if (audience === UNSIGNED) return !isHolding && leftOut === undefined;
      if (!audience.startsWith(SUBSCRIBED_BY)) return inAudience(audience, peer, this.#bowl);
      return since <= Number(audience.slice(SUBSCRIBED_BY.length)) && !isHolding;
    });
    if (totals === undefined) return undefined;
    return (lostCount) => (bowl) => {
      if (bowl.run !== this.#bowl.run || this.#catchUp?.sender.leftOutBy(peer) !== leftOut) return [];
      // A logged object offers the lost calls again.
      return [this.#calls.confirm(totals, this.#catchUp === undefined ? lostCount : 0)];
    };
  }

  start(): readonly Effect[] {
    return this.#calls.start(this.#logged());
  }

  made(call: Call): Effect {
    return this.#calls.add(this.#audienceOf(call), true);
  }

  received({ by }: Call): readonly Effect[] {
    const isCover = by === undefined && this.#catchUp !== undefined && readConfig(this.#bowl).pass !== false;
    return isCover ? [this.#calls.add(UNSIGNED, false)] : [];
  }

  *#logged(): Iterable<string> {
    for (const call of this.#catchUp?.log.since() ?? [])
      if (call.by === undefined || call.by === this.#bowl.our) yield this.#audienceOf(call);
  }

  #audienceOf({ isLocal, by, audience = ANYBODY }: Call): string {
    if (isLocal === true) return NOBODY;
    if (this.#catchUp === undefined) return SUBSCRIBED_BY + (hostOf(this.#bowl).exchange()?.newestSubscription ?? -1);
    return by === undefined ? UNSIGNED : audience;
  }
}
