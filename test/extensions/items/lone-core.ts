/** An item core alone, whose peers are all admitted pals, and the versions and replies that they send it. */
import type { Effect } from '../../../src/base/agent.ts';
import { primitives } from '../../../src/base/crypto/index.ts';
import type { PeerId, RumorId } from '../../../src/base/ids.ts';
import { DEFAULT_GOSSIP_CONFIG } from '../../../src/wrapper/config.ts';
import { ItemCore } from '../../../src/extensions/items/core/item-core.ts';
import type { Candidate } from '../../../src/extensions/items/core/item-store.ts';
import {
  encodeVersion,
  parseVersion,
  signHead,
  signVersion,
  type Scope,
} from '../../../src/extensions/items/format/item-format.ts';

export const NOW = 1_800_000_000_000;
export const TTL_MS = 1_000_000;
export const scope: Scope = ['net', 'lend'];
export const [OUR, PHONE, BOB, CAT, STRANGER] = [...'12345'].map((digit) => digit.repeat(64)) as [
  PeerId,
  PeerId,
  PeerId,
  PeerId,
  PeerId,
];

export class LoneCore {
  readonly saved = new Map<string, unknown>();
  readonly config = { ...DEFAULT_GOSSIP_CONFIG };
  readonly admitted = [BOB, CAT];
  readonly blocked = new Set<PeerId | undefined>();
  core: ItemCore = this.#start();
  #draws = 0;

  /** Commits the effects so far, and returns those that are no changes of the disk. */
  take(): readonly Effect[] {
    const effects = this.core.take();
    for (const effect of effects)
      if (effect.type === 'save') this.saved.set(effect.key, effect.value);
      else if (effect.type === 'forget') this.saved.delete(effect.key);
    return effects.filter(({ type }) => !['save', 'forget', 'wait'].includes(type));
  }

  restart(): void {
    this.take();
    this.core = this.#start(this.core.context.nowMs);
  }

  receive(candidate: Candidate, from = BOB): void {
    this.core.received(candidate, { from, reach: 1, epoch: this.core.audience.epoch });
  }

  #start(nowMs = NOW): ItemCore {
    const isOwn = (peer: PeerId | undefined): boolean => peer === OUR || peer === PHONE;
    const core = new ItemCore({
      our: OUR,
      scope,
      startMs: NOW,
      canRead: ({ mark }) => mark !== 'refused',
      // A disk does not give records in the order of their arrival.
      saved: new Map([...this.saved].reverse()),
      maxBytes: 1e6,
      ttlMs: TTL_MS,
      isFiltered: false,
      ruleOf: (mark) => (mark === 'direct' ? { direct: true } : {}),
      draw: (length) => seedOf(`draw ${(this.#draws += 1)}`).subarray(0, length),
      peers: {
        mayTell: () => true,
        admitted: () => this.admitted,
        mutuals: () => [BOB, CAT],
        isMutual: (peer) => peer === BOB || peer === CAT,
        isPal: (peer) => peer !== STRANGER,
        isBarred: () => false,
        isBlocked: (peer) => this.blocked.has(peer),
        isOwn,
        personOf: (peer) => peer,
        devicesOf: (peer) => [isOwn(peer) ? PHONE : peer],
        isFriendsDevice: (peer, person) => peer === person,
        hasLabel: () => false,
      },
      gossip: {
        config: this.config,
        maxHops: 15,
        givenHops: 3,
        reachOf: () => 0,
        isPassing: () => false,
        versionIn: parseVersion,
        reissue: (_, bytes) => rumorOf(bytes),
        encode: (_, bytes) => rumorOf(bytes),
      },
    });
    core.advance(nowMs);
    core.started();
    return core;
  }
}

export function seedOf(name: string): Uint8Array {
  return primitives().sha256(new TextEncoder().encode(name));
}

export function candidateOf(name: string, number: number, what = 0, expires = NOW + TTL_MS): Candidate {
  const [seed, origin] = [seedOf(name), { mark: 'offer', by: undefined }];
  const content = { expires, isLabelled: false, payload: Uint8Array.of(what) };
  const head = signHead(scope, seed, number, Math.max(expires, NOW + TTL_MS));
  const version = signVersion(scope, seed, origin, head, content);
  return { ...origin, version, rumor: rumorOf(encodeVersion(version)), key: name };
}

function rumorOf(bytes: Uint8Array): Candidate['rumor'] {
  return { id: primitives().sha256Hex(bytes) as RumorId, bytes };
}
