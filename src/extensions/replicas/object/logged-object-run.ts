/** Runs a logged object among friends: a `GossipRun` whose events also drive the catching up of the call log. */
import type { Bowl, Effect, Effects, MarkedData, ObjectExchange, Sign, Wire } from '../../../base/agent.ts';
import { CATCH_UP_WIRE } from '../../../marks/reserved-paths.ts';
import type { GossipEffect, Input } from '../../../wrapper/core/inputs-and-effects.ts';
import type { Wrapped } from '../../../wrapper/wrapped-run.ts';
import { GossipRun } from '../../../wrapper/gossip-run.ts';
import type { Body, ShownData } from '../../../wrapper/rumor/decode-body.ts';
import type { ReceivedRumor } from '../../../wrapper/rumor/rumor-validator.ts';
import { readEntry } from '../../../wrapper/saved/quarantine-entries.ts';
import { QUARANTINE_KEYS } from '../../../wrapper/saved/reserved-names.ts';
import { callLogOf } from './call-log.ts';
import { CURSOR, RESUME } from './catch-up-pokes.ts';
import { CatchUp } from './catch-up.ts';
import { catchUps } from './running-catch-ups.ts';
import { hooksOf } from './hooks-of.ts';
import type { CheckedObject } from './options.ts';

export class LoggedObjectRun extends GossipRun {
  readonly #catchUp: CatchUp;

  constructor({ inner, code }: Wrapped<unknown>, object: CheckedObject, exchange: ObjectExchange, bowl: Bowl) {
    super(inner, code, bowl, hooksOf(object, bowl));
    this.#catchUp = new CatchUp(callLogOf(bowl, object), this.core, exchange, code, bowl);
    catchUps.set(bowl.run, this.#catchUp);
  }

  override poke(command: MarkedData, bowl: Bowl): Effects {
    const isCatchingUp = command.mark === CURSOR || command.mark === RESUME;
    return isCatchingUp ? this.#catchUp.poke(command, bowl) : super.poke(command, bowl);
  }

  override agent(wire: Wire, sign: Sign, bowl: Bowl): Effects {
    return wire.startsWith(CATCH_UP_WIRE) ? this.#catchUp.sign(wire, sign, bowl) : super.agent(wire, sign, bowl);
  }

  override fail(error: Error, bowl: Bowl): Effects {
    const own = this.#catchUp.failed(bowl);
    return super.fail(error, bowl, () => own);
  }

  override receive(rumor: ReceivedRumor, bowl: Bowl): Effects {
    const { id, hops, verdict, body, size, blocked } = rumor;
    if (blocked !== undefined) return this.#catchUp.blocked(blocked, bowl);
    if (!this.#catchUp.log.has({ id })) return super.receive(rumor, bowl);
    return [
      ...this.#catchUp.flooded(id, bowl),
      ...this.step({ type: 'RumorHeard', id, from: bowl.src, hops, verdict, bytes: size, body }, bowl),
    ];
  }

  override step(input: Input<Body>, bowl: Bowl): readonly Effect[] {
    if (input.type === 'Started') return [...this.#catchUp.start(bowl), ...super.step(input, bowl)];
    const effects = super.step(input, bowl);
    const further = this.#followInput(input, bowl);
    return further === undefined ? effects : [...effects, ...further];
  }

  /** The log needs a valid call that it lacks, whatever the seen-set says. */
  protected override isNew(rumor: ReceivedRumor, bowl: Bowl): boolean {
    return rumor.verdict.type === 'valid' || super.isNew(rumor, bowl);
  }

  /** Unlike an agent, an object skips no backlog after an unblock. */
  protected override follow(decision: GossipEffect<Body>, effects: Effect[]): void {
    effects.push(...this.#catchUp.follow(decision));
  }

  protected override turnDown({ by, data }: ShownData, bowl: Bowl): readonly Effect[] | undefined {
    const isBlocked = by !== undefined && bowl.trust?.isBlocked(by) === true;
    return isBlocked ? this.#catchUp.blocked(by, bowl) : this.#catchUp.crowdOut(by, data, bowl);
  }

  protected override onPeerSign(sign: Sign, bowl: Bowl): Effects {
    const { receiver } = this.#catchUp;
    if (sign.type === 'watch-ack' && sign.refused === undefined) return receiver.subscribed(bowl);
    if (sign.type !== 'fact') receiver.unsubscribed(bowl.src);
    return super.onPeerSign(sign, bowl);
  }

  #followInput(input: Input<Body>, bowl: Bowl): readonly Effect[] | undefined {
    const catchUp = this.#catchUp;
    switch (input.type) {
      case 'WatchAsked':
        return this.core.mayTell(input.peer) ? catchUp.sender.open(input.peer, bowl) : undefined;
      case 'SubscriberLeft':
        return void catchUp.sender.close(input.peer);
      case 'TrustChanged':
        return catchUp.trustChanged(bowl);
      case 'PalChanged':
        return catchUp.palsChanged(bowl);
      case 'QuarantineRead': {
        const entry = readEntry(input.id, bowl.saved.get(QUARANTINE_KEYS.of(input.id)), bowl.limits.maxPayloadBytes);
        return entry && catchUp.unquarantined(input.id, entry.hops);
      }
      default:
        return undefined;
    }
  }
}
