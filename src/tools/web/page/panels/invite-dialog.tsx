/** The invite dialog: creates an invite as a link and a QR code, and accepts a friend's invite. */
import { computed, signal, type Signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { VNode } from 'preact';
import { allFriendsText } from '../../group-event-wording.ts';
import type { Invitation } from '../../page-protocol.ts';
import { DEFAULT_CHAT } from '../../default-gossip-app.ts';
import { Dialog } from './dialog.tsx';
import { conversations, titleOf } from '../conversations.ts';
import { QrCode } from './qr-code.tsx';
import { added, all, ask, groups, announcement } from '../ui-state.ts';

export const inviting: Signal<boolean> = signal(false);
const invitation = signal<Invitation | undefined>(undefined);
const problem = signal('');
const isCopied = signal(false);
const isBusy = signal(false);
/** The value of `targetGroup` for a friendship without a group. It is no valid group name. */
const FRIENDSHIP = '\n';
const NOT_FOR_ANY_MEMBER = 'That did not work. Untick the last box for a link that works while you are here.';
/** The group that the user chose for the invite; "" for a new group. */
const chosen = signal<string | undefined>(undefined);
/** The default target is a new group, or only a friendship if the page shows the user's own app. */
const targetGroup = computed(() => chosen.value ?? (all.value?.app === DEFAULT_CHAT.app ? '' : FRIENDSHIP));
/** The options of the shown link while it has not been copied or used. Reopening the dialog then reuses the link. */
let unused = '';
/** How many people the invite is for. */
const people = signal(1);
/** Whether those who join the group through the invite also become the user's friends. */
const befriends = signal(true);
const isForGuests = computed(() => !befriends.value && targetGroup.value !== FRIENDSHIP);
/** The other members of all groups. A guest who joins appears only here, not among the friends. */
const members = computed(() =>
  groups.value.flatMap(({ name, people: inside }) =>
    inside.flatMap(({ id, me }) => (me ? [] : { group: name, key: `${id} ${name}` })),
  ),
);
/** Whether the user wants an invite with which other members can admit the invited person, too. */
const wantsAnyMember = signal(true);
const hasOthers = computed(() => members.value.some(({ group }) => group === targetGroup.value));
const isForAnyMember = computed(() => wantsAnyMember.value && hasOthers.value);
/** Counts requests for an invite link, so that the answer to a superseded one is dropped. */
let requests = 0;
/** Whether the invite link is made only when the user presses "Make the link", instead of automatically. */
const isOnRequest = signal(false);

/**
 * Makes the link for the current options.
 * @param isAsked whether the user pressed the button. A link for any member uses up grants, so it is made only then
 */
async function prepare(isAsked = false): Promise<void> {
  const [group, count, guests, anyMember] = [targetGroup.value, people.value, isForGuests.value, isForAnyMember.value];
  const wanted = `${count} ${guests} ${anyMember} ${group}`;
  problem.value = '';
  if (wanted === unused) return;
  [invitation.value, isCopied.value, unused, isOnRequest.value] = [undefined, false, '', anyMember && !isAsked];
  const request = (requests += 1);
  if (isOnRequest.value) return;
  try {
    const made = (await ask({
      do: 'invite',
      people: count,
      ...(group !== FRIENDSHIP && { group, befriend: !guests, anyMember }),
    })) as Invitation;
    // Discard the new invite link if the user changed the invite's options while the node was making it.
    if (request === requests) [invitation.value, unused] = [made, guests ? '' : wanted];
  } catch (error) {
    problem.value = anyMember ? `${NOT_FOR_ANY_MEMBER} ${(error as Error).message}` : (error as Error).message;
  }
}

export function Invite(): VNode {
  /** The friends and group members at the last check. A new entry means that the invite was used. */
  const before = useRef<readonly string[] | undefined>(undefined);
  useEffect(() => {
    before.current = undefined;
    if (inviting.value && all.value !== undefined) void prepare();
  }, [inviting.value, all.value === undefined]);
  useEffect(() => {
    if (!inviting.value || all.value === undefined) return;
    const invited = isForGuests.value
      ? members.value
          .filter(({ group }) => targetGroup.value === '' || group === targetGroup.value)
          .map(({ key }) => key)
      : added.value;
    const hasCome = invited.some((key) => before.current?.includes(key) === false);
    before.current = [...added.value, ...members.value.map(({ key }) => key)];
    if (!hasCome) return;
    unused = '';
    // The dialog stays open if the invite is for several people.
    inviting.value = people.value > 1;
    // For a group, conversations.ts announces the new member.
    if (targetGroup.value === FRIENDSHIP) announcement.value = 'You have a new friend';
  }, [inviting.value, added.value, members.value]);
  return (
    <Dialog name="invite" title="Invite a friend" isOpen={inviting}>
      <GroupPicker />
      <People />
      {targetGroup.value !== FRIENDSHIP && <Friendship />}
      {hasOthers.value && <AnyMember />}
      {isOnRequest.value && (
        <p>
          <button class="primary" onClick={() => void prepare(true)}>
            Make the link
          </button>
        </p>
      )}
      {invitation.value !== undefined && <Offer of={invitation.value} />}
      {invitation.value === undefined && !isOnRequest.value && problem.value === '' && (
        <p class="quiet waits">One moment …</p>
      )}
      <Accept />
      {problem.value !== '' && (
        <p class="problem" role="alert">
          {problem.value}
        </p>
      )}
    </Dialog>
  );
}

function GroupPicker(): VNode {
  const choose = ({ currentTarget: { value } }: { readonly currentTarget: HTMLSelectElement }): void => {
    chosen.value = value;
    void prepare();
  };
  return (
    <p class="place">
      <label for="place">Invite them</label>{' '}
      <select id="place" value={targetGroup.value} onChange={choose}>
        {all.value?.app === DEFAULT_CHAT.app && <option value="">to talk with you</option>}
        {conversations.value.map(({ name }) => (
          <option key={name} value={name}>
            into {titleOf(name)}
          </option>
        ))}
        <option value={FRIENDSHIP}>to be friends, and no more</option>
      </select>
    </p>
  );
}

function People(): VNode {
  const choose = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void => {
    if (!currentTarget.reportValidity()) return;
    people.value = currentTarget.valueAsNumber;
    void prepare();
  };
  return (
    <p class="place">
      <label for="places">How many people may use it?</label>{' '}
      <input
        id="places"
        type="number"
        required
        min="1"
        max="32"
        value={people.value}
        onFocus={(event) => event.currentTarget.select()}
        onChange={choose}
      />
    </p>
  );
}

function Friendship(): VNode {
  const choose = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void => {
    befriends.value = currentTarget.checked;
    void prepare();
  };
  return (
    <p>
      <label>
        <input type="checkbox" checked={befriends.value} onChange={choose} /> Make them my friends, too
      </label>{' '}
      {befriends.value && people.value > 1 && <b role="status">{allFriendsText(people.value)}</b>}
    </p>
  );
}

function AnyMember(): VNode {
  const choose = ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void => {
    wantsAnyMember.value = currentTarget.checked;
    void prepare();
  };
  return (
    <p>
      <label>
        <input type="checkbox" checked={wantsAnyMember.value} onChange={choose} /> Other members can let them in while I
        am away
      </label>
    </p>
  );
}

async function copyToClipboard(text: string): Promise<void> {
  if (isSecureContext) return navigator.clipboard.writeText(text);
  // `navigator.clipboard` is missing outside a secure context, as over plain HTTP from another computer.
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const isDone = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  if (!isDone) throw new Error('The browser does not copy.');
}

function Offer({ of: { link, page, isLocal, namesOthers } }: { readonly of: Invitation }): VNode {
  const copy = (text: string) => () =>
    void copyToClipboard(text).then(
      () => ([isCopied.value, unused] = [true, '']),
      () => (problem.value = 'Your browser did not let this page copy. Select the link, and copy it yourself.'),
    );
  return (
    <div class="invite">
      <QrCode text={page ?? link} name="QR code of the invite link" />
      <div>
        {page !== undefined && (
          <p>
            <b>On a phone or a computer in your network:</b> scan this code or open the link. A browser is enough
            {isForGuests.value ? '.' : ', and you are friends.'}
          </p>
        )}
        {page === undefined && <p>Send your friend this link, to paste into their own hearsay page.</p>}
        <div class="copy">
          <input
            readOnly
            value={page ?? link}
            aria-label="Invite link"
            onFocus={(event) => event.currentTarget.select()}
            onCopy={() => void (unused = '')}
          />
          <button class="primary" onClick={copy(page ?? link)}>
            {isCopied.value ? 'Copied' : 'Copy link'}
          </button>
        </div>
        <p class="quiet">
          {people.value === 1
            ? 'It works once, within 7 days, for whoever opens it first. So keep it between you.'
            : `It works within 7 days, for the first ${people.value} people who open it. So keep it between you.`}
        </p>
        {namesOthers === true && (
          <p class="quiet">
            You or another member have to be online when they use it.
            {page !== undefined &&
              ' The code and the link for browsers open a page from this computer, so they need you.'}
          </p>
        )}
        {namesOthers !== true && hasOthers.value && <p class="quiet">This one works only while you are here.</p>}
        {page !== undefined && (
          <p class="quiet">
            Does your friend have hearsay?{' '}
            <button class="text" onClick={copy(link)}>
              Copy a link for the app
            </button>
          </p>
        )}
        {isLocal && (
          <p class="problem">Only browsers on this computer can use it, since hearsay listens nowhere else.</p>
        )}
      </div>
    </div>
  );
}

function Accept(): VNode {
  const accept = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const given = new FormData(form).get('link') as string;
    [isBusy.value, problem.value] = [true, ''];
    try {
      await ask({ do: 'accept', link: given });
      form.reset();
      inviting.value = false;
    } catch (error) {
      problem.value = (error as Error).message;
    }
    isBusy.value = false;
  };
  return (
    <form onSubmit={(event) => void accept(event)}>
      <label for="accept">Did a friend send you a link?</label>
      <div class="copy">
        <input id="accept" name="link" required placeholder="hearsay:invite?…" autocomplete="off" />
        <button disabled={isBusy.value}>{isBusy.value ? 'Connecting …' : 'Become friends'}</button>
      </div>
    </form>
  );
}
