/** Reports that a node's trust is lost or outdated, and keeps it offline from a loss until the user has confirmed. */
import { nextTurn } from '#platform';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { NodeSetup } from './extensions-part.ts';
import type { Problems } from '../problems/problems.ts';

export class TrustGate {
  readonly #events: NodeSetup['events'];
  readonly #problems: Problems;
  readonly #redial: () => void;
  #isShut: boolean;
  /** The peers that proved to be ahead during the start, when nobody could subscribe. `undefined` afterwards. */
  #early: PeerId[] | undefined = [];

  constructor({ store, events, isRelay = false }: NodeSetup, problems: Problems, redial: () => void) {
    this.#events = events;
    this.#problems = problems;
    this.#redial = redial;
    this.#isShut = store.trust.isLost && !isRelay;
  }

  get isShut(): boolean {
    return this.#isShut;
  }

  readonly whyOffline = (): HearsayError | undefined => (this.#isShut ? trustLost() : undefined);

  /** In the next turn, the caller of `createNode` has subscribed. */
  started(): void {
    const early = this.#early ?? [];
    this.#early = undefined;
    for (const peer of early) this.wentBack(peer);
    if (this.#isShut) nextTurn(() => this.#isShut && this.#events.emit({ type: 'trust-lost', error: trustLost() }));
  }

  wentBack(peer: PeerId): void {
    if (this.#early === undefined) nextTurn(() => this.#events.emit({ type: 'gone-back', peer }));
    else this.#early.push(peer);
  }

  /** Call it once the confirmation is saved. */
  open(): void {
    if (!this.#isShut) return;
    this.#isShut = false;
    this.#problems.solved('trust-lost');
    this.#redial();
  }
}

/** Its code is that of any failed dial, so that invites and relays are tried again later. */
function trustLost(): HearsayError {
  return new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'trust',
    message:
      "This node stays offline (`trust-lost`), since damage may have undone blocks, partings, removals or saved configs. Check its friends, blocks, invites, devices, each group's members and each app's config, and then call `node.pals.confirmTrust()`, or run `hearsay pals confirm`.",
  });
}
