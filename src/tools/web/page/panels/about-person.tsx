/**
 * The details panel for a person: whether they received the message that the friend graph animates, the network link to
 * them, and buttons to rename, mute or remove them.
 */
import { useEffect, useState } from 'preact/hooks';
import type { VNode } from 'preact';
import type { Role } from '../../../../extensions/groups/group-types.ts';
import { unheardText } from '../../group-event-wording.ts';
import type { PersonView } from '../../page-protocol.ts';
import { autoGroupCreatedMs } from '../../default-gossip-app.ts';
import { reasonOf } from './undelivered-message-explanations.ts';
import { myRole, RoleOf } from './roles.tsx';
import {
  all,
  ask,
  attempt,
  demoGraph,
  groups,
  isUp,
  selectPerson,
  message,
  nameOf,
  conversation,
  problem,
} from '../ui-state.ts';
import { remove } from '../chat/undoable-friend-removal.tsx';
import { UndeliveredRow } from './undelivered-message-row.tsx';
import { heat, times } from '../text-formatting.ts';

const STANDING = {
  friend: 'Your friend',
  asked: 'Has yet to add you',
  asks: 'Wants to hear you',
  near: 'Runs the same app',
} as const;

export function AboutPerson({ of }: { readonly of: PersonView }): VNode {
  const { id, name, relation, link, waiting } = of;
  const isAdded = relation === 'friend' || relation === 'asked';
  const rename = (event: SubmitEvent): void => {
    event.preventDefault();
    void attempt({
      do: 'name',
      peer: id,
      name: new FormData(event.currentTarget as HTMLFormElement).get('name') as string,
    });
  };
  return (
    <section class="explain" aria-label={`About ${name}`}>
      <Header name={name} />
      <DeliveryStatus peer={id} />
      <dl>
        <dt>now</dt>
        <dd>
          {STANDING[relation]}, {connectionText(of)}
        </dd>
        {waiting > 0 && (
          <>
            <dt>waiting</dt>
            <dd>
              {times(waiting, 'message', 'messages')}, until {name} is back
            </dd>
          </>
        )}
        {link?.address !== undefined && (
          <>
            <dt>address</dt>
            <dd>
              <code>{link.address}</code>
            </dd>
          </>
        )}
        <dt>id</dt>
        <dd>
          <code>{id}</code>
        </dd>
      </dl>
      {isAdded && demoGraph.value === undefined && (
        <form class="rename" onSubmit={rename}>
          <label>
            What you call them <input name="name" defaultValue={name} maxLength={40} required />
          </label>
          <button>Save</button>
        </form>
      )}
      {isAdded ? (
        <button class="text no" onClick={() => void remove(id, name)}>
          Remove {name} from your friends
        </button>
      ) : (
        <button onClick={() => void attempt({ do: 'meet', peer: id })}>Let {name} hear you</button>
      )}
      <Mute of={of} />
      <RoleOf key={`role ${conversation.value} ${id}`} devices={of.devices} name={of.name} />
      <Membership key={`${conversation.value} ${id}`} of={of} />
    </section>
  );
}

/** The panel for a member of the open group who is no friend: a guest, or somebody whom another member admitted. */
export function AboutMember({ id }: { readonly id: string }): VNode {
  const of = { devices: [id], name: nameOf(id) };
  return (
    <section class="explain" aria-label={`About ${of.name}`}>
      <Header name={of.name} />
      <p>{of.name} is in this group, and is not your friend.</p>
      <Mute of={of} />
      <RoleOf key={`role ${conversation.value} ${id}`} devices={of.devices} name={of.name} />
      <Membership key={`${conversation.value} ${id}`} of={of} />
    </section>
  );
}

function Header({ name }: { readonly name: string }): VNode {
  return (
    <header>
      <h2>{name}</h2>
      <button class="text" onClick={() => selectPerson('')}>
        Back to the message
      </button>
    </header>
  );
}

type Member = Pick<PersonView, 'devices' | 'name'> & Partial<Pick<PersonView, 'relation'>>;

function Mute({ of: { devices, name } }: { readonly of: Member }): VNode | null {
  const group = groups.value.find((one) => one.name === conversation.value);
  const member = group?.people.find(({ id }) => devices.includes(id));
  if (group === undefined || member === undefined) return null;
  const on = member.muted !== true;
  return (
    <p>
      <button class="text" onClick={() => void attempt({ do: 'mute', group: group.name, peer: member.id, on })}>
        {on ? `Hide what ${name} says here, on all your devices` : `Show what ${name} says again`}
      </button>
    </p>
  );
}

/** Removes a member from the open group, but not as a friend. It asks first, since returning needs an invite. */
function Membership({ of: { devices, name, relation } }: { readonly of: Member }): VNode | null {
  const [isSure, beSure] = useState(false);
  const [unheard, warn] = useState<readonly string[]>([]);
  const [unfriend, setUnfriend] = useState(false);
  const [isBusy, beBusy] = useState(false);
  const [isAllowed, allow] = useState<unknown>();
  const group = groups.value.find((one) => one.name === conversation.value);
  const member = group?.people.find(({ id }) => devices.includes(id));
  useEffect(() => {
    if (group === undefined || member === undefined) return;
    ask({ do: 'may-remove', group: group.name, peer: member.id }).then(allow, () => undefined);
  }, [member?.id, member?.role, myRole.value]);
  if (group === undefined || member === undefined || isAllowed === undefined) return null;
  const title = autoGroupCreatedMs(group.name) === undefined ? group.name : 'this conversation';
  if (isAllowed === false)
    return (
      <p class="quiet">
        {whoRemoves(name, member.role)} can remove {name} from {title}.
      </p>
    );
  if (!isSure)
    return (
      <p>
        <button class="text no" onClick={() => beSure(true)}>
          Remove {name} from {title}
        </button>
      </p>
    );
  const isWarned = unheard.length > 0;
  const removeMember = async (): Promise<void> => {
    beBusy(true);
    try {
      const away = (await ask({
        do: 'remove',
        group: group.name,
        peer: member.id,
        now: isWarned,
        unfriend,
      })) as string[];
      if (away.length === 0) selectPerson('');
      else warn(away);
    } catch (error) {
      problem.value = (error as Error).message;
    }
    beBusy(false);
  };
  return (
    <div role="group" aria-label={`Remove ${name} from ${title}`}>
      <p>
        {name} keeps what is there, and reads nothing new. To come back, {name} needs an invite.
      </p>
      {(relation === 'friend' || relation === 'asked') && (
        <p>
          <label>
            <input type="checkbox" checked={unfriend} onChange={(event) => setUnfriend(event.currentTarget.checked)} />{' '}
            Also end our friendship
          </label>
        </p>
      )}
      {isWarned && (
        <p class="problem" role="alert">
          {unheardText(name, unheard)}
        </p>
      )}
      <button disabled={isBusy} onClick={() => void removeMember()}>
        Remove {name}
        {isWarned && ' anyway'}
      </button>{' '}
      <button class="text" onClick={() => beSure(false)}>
        Keep {name}
      </button>
    </div>
  );
}

function whoRemoves(name: string, role: Role | undefined): string {
  if (role === undefined) return `Only those who let ${name} in`;
  if (role === 'owner') return 'Nobody';
  return role === 'admin' ? 'Only the owner' : `Only the owner, the admins and those who let ${name} in`;
}

function connectionText(of: PersonView): string {
  const { link } = of;
  if (link === undefined) return isUp(of) ? 'here through others' : 'away';
  if (link.via === undefined) return 'connected directly';
  return `connected through ${link.via === '' ? 'a friend' : nameOf(link.via)}, who cannot read it`;
}

/** Shows whether a peer received the shown gossip message, and if not, why. */
function DeliveryStatus({ peer }: { readonly peer: string }): VNode | null {
  const fate = message.value?.group === undefined ? message.value?.fates.find((one) => one.peer === peer) : undefined;
  if (fate === undefined || all.value === undefined) return null;
  const reason = reasonOf(fate);
  const said = { had: 'knew it already', has: 'heard it from you', sent: 'gets it right now' } as Readonly<
    Record<string, string>
  >;
  return (
    <>
      <p class="about">“{message.value!.text}”</p>
      <ol class="steps">
        {reason?.remedy === 'add' ? (
          <li class="no">
            <span>
              {nameOf(peer)} {reason.one}
            </span>
          </li>
        ) : reason === undefined ? (
          <li class="has" style={{ '--heat': heat(message.value!.hops) }}>
            <b>
              {nameOf(peer)} {peer === message.value!.from ? 'told you' : said[fate.state]}
            </b>
          </li>
        ) : (
          <UndeliveredRow reason={reason} peers={[peer]} />
        )}
      </ol>
    </>
  );
}
