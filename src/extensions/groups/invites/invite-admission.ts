/** The inviter's side of an ordinary invite, in the open group. `refusal-to-admit.ts` has the rule. */
import type { PeerId } from '../../../base/ids.ts';
import type { SavedInvite, Verdict } from '../../../pals/invite-table.ts';
import { isActive, refusalToAdmit, type Applicant } from '../membership/refusal-to-admit.ts';
import type { AnyHandle } from '../lifecycle/open-group-registry.ts';

export class InviteAdmission {
  readonly #our: PeerId;
  readonly #group: AnyHandle;
  readonly #invite: SavedInvite;
  readonly #applicant: Applicant;

  constructor(our: PeerId, group: AnyHandle, invite: SavedInvite, applicant: Applicant) {
    [this.#our, this.#group, this.#invite, this.#applicant] = [our, group, invite, applicant];
  }

  async verdict(): Promise<Verdict> {
    await this.#group.barrier.beforeAdmission();
    const { members } = this.#group.shell;
    const refused = refusalToAdmit(this.#our, members, this.#invite, this.#applicant);
    return { refused, isMember: isActive(members, this.#applicant.device) };
  }

  /** Signs the grant, unless the device is a member. Rejects if the verdict has changed to a refusal. */
  sign(name: string): Promise<void> {
    return this.#group.command((core) => {
      const refused = refusalToAdmit(this.#our, core.members, this.#invite, this.#applicant);
      if (refused !== undefined) throw this.#group.refusal(refused);
      core.membership.admit(this.#applicant.device, this.#invite.isOwn === true, name);
    });
  }
}
