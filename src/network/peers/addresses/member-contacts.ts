/** Gives the members of a room each other's addresses, by the rules that hold for the contacts of an overlay. */
import type { Contacts } from '../../../base/contacts.ts';
import { assert } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { ConnectionDriver } from '../links/connection-driver.ts';
import type { UntrustedAddressGuard } from '../links/untrusted-address-guard.ts';
import type { AddressManager } from './address-manager.ts';
import { publicFormOf } from './address-record.ts';

interface Parts {
  readonly addresses: AddressManager;
  readonly connectivity: { readonly isCutOff: boolean };
  readonly guard: Pick<UntrustedAddressGuard, 'forgetDialsOf'>;
  readonly driver: Pick<ConnectionDriver, 'dispatch'>;
}

export class MemberContacts implements Contacts {
  readonly #parts: Parts;
  readonly #discovers: () => boolean;
  /** One for each running app with `presence`. */
  readonly #followers = new Set<() => void>();
  #own: ReturnType<Contacts['own']> | undefined;

  /** @param discovers whether this node may dial addresses that it has learned from peers */
  constructor(parts: Parts, discovers: () => boolean) {
    this.#parts = parts;
    this.#discovers = discovers;
  }

  own(): ReturnType<Contacts['own']> {
    const whole = this.#parts.addresses.record;
    if (this.#own?.whole === whole) return this.#own;
    const shown = publicFormOf(whole);
    assert(shown !== undefined, 'an own record is well formed');
    return (this.#own = { shown, whole });
  }

  mayRead(reader: PeerId, peer: PeerId, whole: Uint8Array): boolean {
    return this.#parts.addresses.forwarded(peer, whole, [reader]) === whole;
  }

  introduce(peer: PeerId, record: Uint8Array): void {
    const { addresses, guard, driver } = this.#parts;
    const checked = this.#discovers() ? addresses.checkContact(record) : undefined;
    if (checked?.ok !== true || checked.contact.peer !== peer) return;
    const learnt = addresses.learn(record);
    for (const address of addresses.of(peer)) guard.forgetDialsOf(peer, address);
    if (learnt.ok && learnt.changed) driver.dispatch({ type: 'AddressesChanged', peer });
  }

  isCutOff(): boolean {
    return this.#parts.connectivity.isCutOff;
  }

  follow(changed: () => void): () => void {
    this.#followers.add(changed);
    return () => void this.#followers.delete(changed);
  }

  recordChanged(): void {
    for (const changed of this.#followers) changed();
  }
}
