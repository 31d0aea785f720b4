/** The inviter's side of an ordinary invite, in the open group. `refusal-to-admit.ts` has the rule. */
import type { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { SavedInvite, Verdict } from '../../pals/invite-table.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { isActive, refusalToAdmit, type Applicant } from '../membership/refusal-to-admit.ts';

/** The longest that a group which has just opened waits to hear of removals and demotions, in ms (our choice). */
const CATCH_UP_MS = 2_000;

/** The part of a group's handle that an admission needs. */
interface AdmittingGroup {
  readonly shell: GroupShell | undefined;
  /** When the group was opened or last upgraded on this device. */
  readonly openedMs: number;
  caughtUp(withinMs: number): Promise<void>;
  command(run: (core: GroupCore) => void): Promise<void>;
  refusal(reason: string): HearsayError;
}

export class InviteAdmission {
  readonly #our: PeerId;
  readonly #group: AdmittingGroup;
  readonly #invite: SavedInvite;
  readonly #applicant: Applicant;

  constructor(our: PeerId, group: AdmittingGroup, invite: SavedInvite, applicant: Applicant) {
    [this.#our, this.#group, this.#invite, this.#applicant] = [our, group, invite, applicant];
  }

  async verdict(nowMs: number): Promise<Verdict> {
    const openMs = Math.abs(nowMs - this.#group.openedMs);
    if (openMs < CATCH_UP_MS) await this.#group.caughtUp(CATCH_UP_MS - openMs);
    const { members } = this.#group.shell!;
    const refused = refusalToAdmit(this.#our, members, this.#invite, this.#applicant);
    return { refused, isMember: isActive(members, this.#applicant.device) };
  }

  /** Signs the grant, unless the device is a member. Rejects if the verdict has changed to a refusal. */
  sign(name: string): Promise<void> {
    return this.#group.command((core) => {
      const refused = refusalToAdmit(this.#our, core.members, this.#invite, this.#applicant);
      if (refused !== undefined) throw this.#group.refusal(refused);
      core.letIn(this.#applicant.device, this.#invite.isOwn === true, name);
    });
  }
}
