/** The outbox's view of trust. The policy is the one that decides on a link. */
import type { Trust } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { Whos } from '../../../wrapper/config.ts';
import { HearTellPeerPolicy } from '../../../wrapper/core/hear-tell-peer-policy.ts';

export class Audiences {
  readonly #our: PeerId;
  readonly #trust: Trust;
  readonly #isInviter: (peer: PeerId) => boolean;
  #cached: HearTellPeerPolicy | undefined;

  /** @param isInviter whether the user is redeeming an invite of this peer */
  constructor(our: PeerId, trust: Trust, isInviter: (peer: PeerId) => boolean) {
    this.#isInviter = isInviter;
    this.#our = our;
    this.#trust = trust;
  }

  /** The pals in either direction. */
  get pals(): readonly PeerId[] {
    return this.#policy.everybody();
  }

  get targets(): readonly PeerId[] {
    return this.pals.filter((peer) => this.isTarget(peer));
  }

  /** Call it after each change of the friend graph. */
  changed(): void {
    this.#cached = undefined;
  }

  /** As on a link, only those whom the user has added get what they have missed. */
  admittedBy(tell: Whos): ReadonlySet<PeerId> {
    return new Set(this.targets.filter((peer) => this.#policy.mayTell(this.#tellFor(tell, peer), peer)));
  }

  /** An inviter has offered to add the user, so a guest's first messages need not wait for its visit. */
  #tellFor(tell: Whos, peer: PeerId): Whos {
    return tell === 'mutuals' && this.#isInviter(peer) ? 'targets' : tell;
  }

  /** Whether the app itself would answer the peer, which it does not for an inviter who is no mutual yet. */
  mayGreet(tell: Whos, peer: PeerId): boolean {
    return this.#policy.mayTell(tell, peer);
  }

  hears(hear: Whos, peer: PeerId): boolean {
    return this.#policy.mayHear(hear, peer);
  }

  isTarget(peer: PeerId): boolean {
    return this.#policy.isPal('targets', peer);
  }

  isOwn(peer: PeerId): boolean {
    const person = this.#trust.personOf?.(peer);
    return person !== undefined && person === this.#trust.personOf?.(this.#our);
  }

  /** The present devices of the friend who has removed this one. */
  heirsOf(device: PeerId): readonly PeerId[] {
    return this.#trust.successorsOf?.(device) ?? [];
  }

  /** The person whose device a peer is, or was until its removal. */
  ownerOf(peer: PeerId): PeerId {
    return this.#policy.personOf(this.heirsOf(peer)[0] ?? peer);
  }

  isMutual(peer: PeerId): boolean {
    return this.#policy.isPal('mutuals', peer);
  }

  /** Whether its owner has removed this device, and the user has not added it again. */
  isRemoved(peer: PeerId): boolean {
    return !this.isTarget(peer) && this.#policy.isRemoved(peer);
  }

  /** Whether the peer is blocked, or a removed device. */
  isShutOut(peer: PeerId): boolean {
    return !this.#policy.mayTell('anybody', peer);
  }

  /** Names the latest unblock of the peer, or else of anybody. */
  unblockOf(peer?: PeerId): number | undefined {
    return this.#trust.unblocked?.(peer);
  }

  get #policy(): HearTellPeerPolicy {
    return (this.#cached ??= HearTellPeerPolicy.current(this.#our, this.#trust));
  }
}
