/** The user's dialog: name, devices, backups, and the open group's roles and the button to leave it. */
import { signal, type Signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import type { VNode } from 'preact';
import type { StillThere } from '../../../../extensions/devices/me-types.ts';
import { lackingText, restoredText, STALE_BACKUP_TEXT, stillThereText, unsentText } from '../../group-event-wording.ts';
import type { BackupDownload } from '../../page-protocol.ts';
import { Devices } from './devices.tsx';
import { Dialog } from './dialog.tsx';
import { othersIn, titleOf } from '../conversations.ts';
import { myRole, Roles } from './roles.tsx';
import { ask, me, nameOf, conversation } from '../ui-state.ts';
import { day, time } from '../text-formatting.ts';

export const isProfileOpen: Signal<boolean> = signal(false);
const problem = signal('');
const words = signal('');
const leftOut = signal('');
/** The object URL of the last backup. */
let href = '';
const revoked = signal('');
const isBusy = signal(false);
const MAX_NAME = 40;

async function attempt(work: () => Promise<unknown>): Promise<boolean> {
  [isBusy.value, problem.value] = [true, ''];
  await work().catch((error: Error) => (problem.value = error.message));
  isBusy.value = false;
  return problem.value === '';
}

export function Profile(): VNode {
  return (
    <Dialog name="you" title="You" isOpen={isProfileOpen}>
      <Name />
      <Devices attempt={attempt} isBusy={isBusy.value} />
      <Backup />
      <Conversation key={conversation.value} />
      {problem.value !== '' && (
        <p class="problem" role="alert">
          {problem.value}
        </p>
      )}
    </Dialog>
  );
}

function Name(): VNode {
  const rename = (event: SubmitEvent): void => {
    event.preventDefault();
    const name = new FormData(event.currentTarget as HTMLFormElement).get('name') as string;
    void attempt(() => ask({ do: 'rename', name }));
  };
  return (
    <form onSubmit={rename}>
      <label for="name">What your friends call you</label>
      <div class="copy">
        <input id="name" name="name" defaultValue={me.value?.name ?? ''} maxLength={MAX_NAME} required />
        <button disabled={isBusy.value}>Save</button>
      </div>
    </form>
  );
}

function Backup(): VNode {
  const [lacking, warn] = useState<readonly string[]>([]);
  const save = async (force: boolean): Promise<void> => {
    const made = (await ask({ do: 'backup', force })) as BackupDownload | readonly string[];
    warn('words' in made ? [] : made);
    if (!('words' in made)) return;
    [words.value, leftOut.value] = [made.words, made.leftOut];
    // Use a Blob, because a backup with files would make a `data:` URL of 90 MB.
    const text = atob(made.data);
    const bytes = new Uint8Array(text.length).map((_, i) => text.charCodeAt(i));
    // The browser may still be reading the newest URL, so only the previous one is revoked.
    URL.revokeObjectURL(href);
    href = URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' }));
    Object.assign(document.createElement('a'), { href, download: 'backup.hearsay' }).click();
  };
  const { backedUpMs, isBackupStale, restored } = me.value ?? {};
  return (
    <section class="part backup">
      <h3>If this device is lost</h3>
      <p>
        {backedUpMs === undefined
          ? `Everything you wrote is on ${me.value?.devices.length === 1 ? 'this device' : 'your devices'} only. A backup brings it back, with your friends.`
          : `Your last backup: ${day(backedUpMs)}.`}
      </p>
      {isBackupStale && <p class="problem">{STALE_BACKUP_TEXT}</p>}
      {restored && <p>{restoredText(restored, day)}</p>}
      {restored?.isConfirmed === false && (
        <p>
          Until you have checked that, your messages to all friends wait, and so do theirs.{' '}
          <button disabled={isBusy.value} onClick={() => void attempt(() => ask({ do: 'confirm-restore' }))}>
            My friends are right
          </button>
        </p>
      )}
      {words.value !== '' && (
        <p role="status">
          Write these six words down. They open the file, and nobody can do it without: <b>{words.value}</b>
        </p>
      )}
      {leftOut.value !== '' && <p class="problem">{leftOut.value}</p>}
      <button disabled={isBusy.value} onClick={() => void attempt(() => save(false))}>
        {isBusy.value ? 'One moment …' : 'Save a backup'}
      </button>
      {lacking.length > 0 && (
        <p class="problem" role="alert">
          {lackingText(lacking)}{' '}
          <button class="text no" disabled={isBusy.value} onClick={() => void attempt(() => save(true))}>
            Save it anyway
          </button>
        </p>
      )}
      <Backups />
    </section>
  );
}

/** Lists the backups for revoking. Until then, anybody with a backup's file and words can act as the user. */
function Backups(): VNode {
  const { backups = [] } = me.value ?? {};
  const revoke = (id: string) => async (): Promise<void> => {
    const still = (await ask({ do: 'revoke', id })) as readonly StillThere[];
    revoked.value = still.map((one) => stillThereText('That backup', one)).join(' ') || 'That backup gets nothing new.';
  };
  return (
    <>
      {backups.length > 0 && <p>These backups work. End one if somebody else may have its file and its words.</p>}
      <ul>
        {backups.map(({ id, device = 'another device', atMs }) => (
          <li key={id}>
            {atMs === undefined ? 'Made' : `${day(atMs)}, ${time(atMs)},`} on {device}{' '}
            <ConfirmButton question="End it" answer="Yes, end it for good" work={revoke(id)} />
          </li>
        ))}
      </ul>
      {revoked.value !== '' && <p role="status">{revoked.value}</p>}
    </>
  );
}

/** The option with which a leaving owner names no successor, so that the group has no owner afterwards. */
const NOBODY = 'nobody';

function Conversation(): VNode | null {
  const [chosen, choose] = useState(NOBODY);
  const [unsent, warn] = useState<readonly string[]>([]);
  const group = conversation.value;
  if (group === '') return null;
  const heirs = myRole.value === 'owner' ? othersIn(group) : [];
  const successor = heirs.find((id) => id === chosen);
  const force = unsent.length > 0;
  const leave = async (): Promise<void> =>
    warn((await ask({ do: 'leave', group, force, ...(successor !== undefined && { successor }) })) as string[]);
  return (
    <section class="part">
      <h3>{titleOf(group)}</h3>
      <Roles />
      <p>
        If you leave this conversation, it is gone from all your devices. So is anything that you wrote on another one
        and that has not arrived here. To come back, you need an invite.
      </p>
      {heirs.length > 0 && (
        <p class="place">
          <label for="successor">Who owns it if you leave?</label>{' '}
          <select id="successor" value={chosen} onChange={({ currentTarget }) => choose(currentTarget.value)}>
            <option value={NOBODY}>Nobody</option>
            {heirs.map((id) => (
              <option key={id} value={id}>
                {nameOf(id)}
              </option>
            ))}
          </select>
        </p>
      )}
      {force && (
        <p class="problem" role="alert">
          {unsentText(unsent)}
        </p>
      )}
      <ConfirmButton question="Leave it" answer={force ? 'Leave anyway' : 'Yes, leave for good'} work={leave} />
    </section>
  );
}

/** A button that asks for confirmation, for irreversible actions. */
function ConfirmButton({
  question,
  answer,
  work,
}: {
  readonly question: string;
  readonly answer: string;
  readonly work: () => Promise<unknown>;
}): VNode {
  const [isAsked, setAsked] = useState(false);
  return (
    <>
      <button class="text no" disabled={isBusy.value} onClick={() => (isAsked ? void attempt(work) : setAsked(true))}>
        {isAsked ? answer : question}
      </button>{' '}
      {isAsked && (
        <button class="text" onClick={() => setAsked(false)}>
          No
        </button>
      )}
    </>
  );
}
