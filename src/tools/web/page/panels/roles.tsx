/** The controls for the open group's roles: owner, admins and readers. */
import { computed, type ReadonlySignal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { VNode } from 'preact';
import type { Role } from '../../../../extensions/groups/group-types.ts';
import type { RoleChange } from '../../../../extensions/control/role-change-requests.ts';
import type { GroupView } from '../../page-protocol.ts';
import {
  followText,
  handOverText,
  invitersText,
  NO_OWNER,
  proposalText,
  roleText,
  TAKE_OVER,
  unheardOwnerText,
  unheardReaderText,
  UPGRADE,
} from '../../role-wording.ts';
import { ask, groups, nameOf, conversation } from '../ui-state.ts';

/** The open conversation, if it has roles. */
export const groupWithRoles: ReadonlySignal<GroupView | undefined> = computed(() =>
  groups.value.find(({ name, roles }) => name === conversation.value && roles !== undefined),
);
/** The user's role in the open group; `undefined` if the group has no roles, or the user was removed. */
export const myRole: ReadonlySignal<Role | undefined> = computed(
  () => groupWithRoles.value?.people.find(({ me }) => me)?.role,
);

/** Shows a member's role, and the changes that the user may make. @param devices the member's devices */
export function RoleOf({
  devices,
  name,
}: {
  readonly devices: readonly string[];
  readonly name: string;
}): VNode | null {
  const { id: person, role } = groupWithRoles.value?.people.find(({ id }) => devices.includes(id)) ?? {};
  if (person === undefined || role === undefined) return null;
  const isOwner = myRole.value === 'owner';
  const mayChange = role !== 'owner' && (isOwner || (myRole.value === 'admin' && role !== 'admin'));
  const to = (wanted: 'admin' | 'member' | 'reader'): RoleChange => ({
    type: 'role',
    person,
    role: wanted,
    now: false,
  });
  return (
    <div role="group" aria-label={`What ${name} may do here`}>
      <p>{roleText({ name, me: false, role })}.</p>
      {isOwner && mayChange && role !== 'admin' && <Change label={`Make ${name} an admin`} change={to('admin')} />}
      {mayChange && role !== 'member' && <Change label={`Make ${name} a member`} change={to('member')} />}
      {mayChange && role !== 'reader' && <Change label={`Let ${name} only read`} change={to('reader')} />}
      {isOwner && mayChange && (
        <Change
          label={`Hand the group over to ${name}`}
          change={{ type: 'hand-over', person, now: false }}
          warning={handOverText(name)}
        />
      )}
    </div>
  );
}

/** Lists the roles and the invite policy, and offers a takeover. For a group without roles, it offers the upgrade. */
export function Roles(): VNode | null {
  const open = groups.value.find(({ name }) => name === conversation.value);
  if (open?.roles === undefined && open?.people.some(({ me }) => me) === true)
    return <Change key={open.name} label="Upgrade this conversation" change={{ type: 'upgrade' }} warning={UPGRADE} />;
  if (groupWithRoles.value === undefined || myRole.value === undefined) return null;
  const { people, roles } = groupWithRoles.value;
  const isOpen = roles!.inviters === 'members';
  return (
    <>
      <ul aria-label="Who may do what">
        {people.map(({ id, me, role }) => (
          <li key={id}>{roleText({ name: nameOf(id), me, role: role! })}</li>
        ))}
      </ul>
      <p>
        {!people.some(({ role }) => role === 'owner') && NO_OWNER} {invitersText(roles!.inviters)}
      </p>
      {myRole.value === 'owner' ? (
        <Change
          key="inviters"
          label={isOpen ? 'Let only admins invite' : 'Let members invite, too'}
          change={{ type: 'inviters', inviters: isOpen ? 'admins' : 'members' }}
        />
      ) : (
        <Change
          key="take-over"
          label="Offer to carry on as the owner"
          change={{ type: 'take-over', now: false }}
          warning={TAKE_OVER}
        />
      )}
    </>
  );
}

/** Lists proposals for a new owner. They are collapsed, because one that the user does not accept stays for good. */
export function Proposals(): VNode {
  const { proposals = [] } = (myRole.value && groupWithRoles.value?.roles) ?? {};
  return (
    <>
      {proposals.map(({ person, isRival }) => {
        const name = nameOf(person);
        return (
          <details key={`${conversation.value} ${person}`} class="quiet">
            <summary>{proposalText({ name, isRival })}</summary>
            <p>If you do nothing, the owner stays the same for you.</p>
            <Change
              label={`Accept ${name} as the owner`}
              change={{ type: 'follow', person }}
              warning={followText(name)}
            />
          </details>
        );
      })}
    </>
  );
}

interface ChangeProps {
  readonly label: string;
  readonly change: RoleChange;
  /** The text of the confirmation, for an irreversible change. */
  readonly warning?: string;
}

/**
 * A button for a change of roles. It asks first if there is a `warning`, or if offline members may have messages or
 * changes that would be lost.
 */
function Change({ label, change, warning }: ChangeProps): VNode {
  const [isConfirming, beConfirming] = useState(false);
  const [away, setAway] = useState<readonly string[]>([]);
  const [failure, setFailure] = useState('');
  const [isBusy, beBusy] = useState(false);
  const perform = async (): Promise<void> => {
    beBusy(true);
    setFailure('');
    try {
      const sure = 'now' in change ? { ...change, now: away.length > 0 } : change;
      setAway((await ask({ do: 'roles', group: conversation.value, change: sure })) as readonly string[]);
      beConfirming(false);
    } catch (error) {
      setFailure((error as Error).message);
    }
    beBusy(false);
  };
  const cancel = (): void => {
    beConfirming(false);
    setAway([]);
  };
  const isAsked = isConfirming || away.length > 0;
  const awayText = change.type === 'role' ? unheardReaderText(nameOf(change.person), away) : unheardOwnerText(away);
  return (
    <p>
      {isAsked && <span role="alert">{isConfirming ? warning : awayText} </span>}
      <button
        class="text"
        disabled={isBusy}
        onClick={() => (warning === undefined || isAsked ? void perform() : beConfirming(true))}
      >
        {isAsked ? 'Yes, do it' : label}
      </button>{' '}
      {isAsked && (
        <button class="text" onClick={cancel}>
          No
        </button>
      )}
      {failure !== '' && (
        <span class="problem" role="alert">
          {failure}
        </span>
      )}
    </p>
  );
}
