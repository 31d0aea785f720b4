/** Exchanges display names between mutual pals: docs/protocol/friends.md#names. */
import { forget, poke, refuse, save, type Bowl, type Effect } from '../base/agent.ts';
import type { PeerId } from '../base/ids.ts';
import { NAME, PALS, readName } from './messages.ts';

const PREFIX = '/name/';

export function nameIn(saved: Bowl['saved'], peer: PeerId): string | undefined {
  return saved.get(PREFIX + peer) as string | undefined;
}

export function forgetName(saved: Bowl['saved'], peer: PeerId): readonly Effect[] {
  return saved.has(PREFIX + peer) ? [forget(PREFIX + peer)] : [];
}

export class NameExchange {
  /** The name that was sent on each open link. */
  readonly #sent = new Map<PeerId, string | undefined>();
  readonly #ownName: () => string | undefined;

  constructor(ownName: () => string | undefined) {
    this.#ownName = ownName;
  }

  get linked(): readonly PeerId[] {
    return [...this.#sent.keys()];
  }

  linkChanged(peer: PeerId, isUp: boolean): void {
    if (isUp) this.#sent.set(peer, undefined);
    else this.#sent.delete(peer);
  }

  /** A peer that drops us forgets our name, so it is sent again when the friendship resumes. */
  announce(peer: PeerId, isFriend: boolean): readonly Effect[] {
    const name = isFriend ? this.#ownName() : undefined;
    if (!this.#sent.has(peer) || this.#sent.get(peer) === name) return [];
    this.#sent.set(peer, name);
    return name === undefined ? [] : [poke('/name', peer, PALS, NAME, { name })];
  }

  receive(data: unknown, { src, saved }: Bowl): readonly Effect[] {
    const name = readName(data);
    if (name === undefined) return [refuse('bad-form')];
    return name === nameIn(saved, src) ? [] : [save(PREFIX + src, name)];
  }
}
