/** Follows the people of the group that a page shows, for as long as the node is in this tab. */
import type { Subscription } from 'rxjs';
import type { PeerId } from '../../../base/ids.ts';
import { shownGroupOf } from '../../../extensions/groups/api/group-internals.ts';
import type { Group } from '../../../extensions/groups/group-types.ts';
import { hasQuit } from '../../../extensions/groups/sync/move-notices.ts';
import { standingIn, type Standing } from './page-people.ts';

export class StandingWatch {
  value: (Standing & { readonly isSignedOut: boolean }) | undefined;
  readonly #changed: () => void;
  #subscription: Subscription | undefined;

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  /** @param group a new object each time that the node comes back */
  watch(group: Group, device: PeerId): void {
    const read = (): void => {
      const { members } = shownGroupOf(group).shell;
      this.value = { ...standingIn(group), isSignedOut: members.isRemoved(device) && hasQuit(members, device) };
      this.#changed();
    };
    this.#subscription?.unsubscribe();
    read();
    this.#subscription = group.people$.subscribe(read);
  }

  forget(): void {
    this.#subscription?.unsubscribe();
    this.value = undefined;
  }
}
