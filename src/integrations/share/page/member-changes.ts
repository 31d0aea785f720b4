/** The bar's changes of people, links and roles. Each resolves only once the relay has it. */
import { filter, firstValueFrom } from 'rxjs';
import { HearsayError } from '../../../base/errors.ts';
import type { Group, Person } from '../../../groups/group-types.ts';
import type { HearsayNode } from '../../../node/hearsay-node.ts';
import { peopleOf, rolesToGive, userIn } from './page-people.ts';
import { expectSynced, syncMembers } from './relay-receipts.ts';
import type { Sharing } from './sharing.ts';

export class MemberChanges {
  readonly #sharing: Sharing;

  constructor(sharing: Sharing) {
    this.#sharing = sharing;
    sharing.opened.subscribe(() => {
      if (this.isPending) this.#deliver().catch(() => undefined); // The bar goes on saying so.
    });
  }

  /** Whether the relay may lack a change, also one from an earlier visit. */
  get isPending(): boolean {
    return this.#sharing.memory.value?.owesMembers === true;
  }

  async make(change: (group: Group, node: HearsayNode) => Promise<void>): Promise<void> {
    await this.#sharing.inGroup(async (group, node) => {
      await change(group, node);
      this.#sharing.remember({ owesMembers: true });
    });
    await this.#deliver();
  }

  endOwnLinks(): Promise<void> {
    return this.make(endOwnLinks);
  }

  endOtherDevices(): Promise<void> {
    return this.make(async (group, node) => {
      await endOwnLinks(group);
      // Each removal reads the relay first, and may learn of a further device there.
      const next = () => userIn(group)?.devices.find((device) => device !== node.id);
      for (let device = next(); device !== undefined; device = next()) await group.remove(device);
    });
  }

  /** Replaces a person who has never joined by a new one of the same name. @returns their link */
  async inviteAgain({ id, name, role }: Person): Promise<string> {
    const given = role === 'owner' ? 'admin' : role;
    await this.make(async (group) => {
      await expectSynced(group);
      const known = peopleOf(group).find((one) => one.id === id);
      if (known?.hasJoined)
        throw new HearsayError('HEARSAY_REFUSED', { field: 'joined', message: 'This person has joined meanwhile.' });
      if ((given !== 'member' || known?.role !== 'member') && !rolesToGive(userIn(group)).includes(given))
        throw new HearsayError('HEARSAY_REFUSED', { field: 'role', message: 'You may not give this role.' });
      await group.remove(id);
    });
    return this.#sharing.invite(name, given);
  }

  /** Tries for as long as the app runs. It leaves the node to other tabs while the relay is away. */
  async #deliver(): Promise<void> {
    const sharing = this.#sharing;
    const app = sharing.open();
    await app.ready;
    for (let isDone = false; !isDone;) {
      await firstValueFrom(app.status$.pipe(filter(({ isKeeperAway }) => !isKeeperAway)));
      if (app !== sharing.app || sharing.isStopped || sharing.start.signal.aborted)
        throw new HearsayError('HEARSAY_CLOSED', { field: 'app', message: 'The page has left this group meanwhile.' });
      isDone = await sharing.inGroup(syncMembers);
    }
    sharing.remember({ owesMembers: false });
    sharing.update();
  }
}

async function endOwnLinks(group: Group): Promise<void> {
  const me = userIn(group);
  if (me === undefined)
    throw new HearsayError('HEARSAY_NOT_A_MEMBER', { field: 'group', message: 'This device was removed.' });
  await group.uninvite({ for: me });
}
