/** The user's backups and devices. */
import { useEffect, useState } from 'react';
import {
  aboutMe,
  backUp,
  confirmRestore,
  endOlderBackups,
  linkDevice,
  removeDevice,
  type Device,
  type Newcomer,
} from './lend.ts';
import { SharedLink, urlOf } from './links.tsx';
import { MoveIn } from './MoveIn.tsx';
import { Sheet, useAction } from './parts.tsx';

const dayOf = (ms: number) => new Date(ms).toLocaleDateString('en', { dateStyle: 'medium' });

export function Me({ isNew }: { isNew: boolean }) {
  const [me, setMe] = useState<Awaited<ReturnType<typeof aboutMe>>>();
  const [devices, setDevices] = useState<readonly Device[]>([]);
  const [sheet, setSheet] = useState<string>();
  const { act, problem } = useAction();
  const close = () => setSheet(undefined);
  useEffect(() => act(() => aboutMe().then(setMe))(), [sheet]);
  useEffect(() => {
    const subscription = me?.devices$.subscribe(setDevices);
    return () => subscription?.unsubscribe();
  }, [me]);
  if (me === undefined) return problem;
  const shown = devices.find(({ id }) => id === sheet);
  return (
    <>
      {me.restoredMs !== undefined && me.backedUpMs === undefined && (
        <p className="notice">
          Your backup of {dayOf(me.restoredMs)} is restored. Each friend’s name returns when they next open Lend. Check
          Friends for people whom you have removed or blocked since then. If your old device is lost, remove it below.
        </p>
      )}
      {me.isHeld && (
        <p className="notice">
          Lend sends nothing until it knows whom you have removed or blocked since your backup.{' '}
          <button onClick={act(() => confirmRestore().then(aboutMe).then(setMe))}>I have checked my friends</button>
        </p>
      )}
      <h2>Backup</h2>
      <p>
        {me.backedUpMs === undefined
          ? 'Lend has no account. If you lose your only device, you need a backup to get your friends and offers back.'
          : `You last made a backup on ${dayOf(me.backedUpMs)}. It helps only if you have saved its file and its words. It also brings back the offers and chats that you have sent since.`}
      </p>
      {me.isBackupStale && <p className="notice">Your friends or devices have changed. Make a new backup.</p>}
      <div className="actions">
        <button className="main" onClick={() => setSheet('backup')}>
          Make a backup
        </button>
        {me.backups.length > 1 && <button onClick={() => setSheet('older')}>End older backups</button>}
      </div>
      <h2>Devices</h2>
      <ul className="list">
        {devices.map(({ id, name, isThis }) => (
          <li key={id} className="choice">
            <b className="grow">{name}</b>
            {isThis ? <span className="tag">This one</span> : <button onClick={() => setSheet(id)}>Remove</button>}
          </li>
        ))}
      </ul>
      <button onClick={() => setSheet('link')}>Link another device</button>
      {problem}
      {isNew && <MoveIn />}
      {sheet === 'backup' && <BackupSheet onClose={close} />}
      {sheet === 'link' && <LinkSheet onClose={close} />}
      {sheet === 'older' && (
        <SureSheet title="End older backups" work={endOlderBackups} onClose={close}>
          Only your newest backup will go on working. Be sure that you have its file and its words.
        </SureSheet>
      )}
      {shown && (
        <SureSheet title="Remove the device" work={() => removeDevice(shown.id)} onClose={close}>
          It keeps what it has. Your friends stop sharing with it once they have heard of this.
        </SureSheet>
      )}
    </>
  );
}

interface SureProps {
  title: string;
  children: string;
  work: () => Promise<void>;
  onClose: () => void;
}

function SureSheet({ title, children, work, onClose }: SureProps) {
  const { act, isBusy, problem } = useAction();
  return (
    <Sheet title={title} onClose={onClose}>
      <p>{children}</p>
      {problem}
      <button className="bad" disabled={isBusy} onClick={act(() => work().then(onClose))}>
        {title}
      </button>
    </Sheet>
  );
}

function BackupSheet({ onClose }: { onClose: () => void }) {
  const [backup, setBackup] = useState<{ file: Blob; words: string }>();
  const [url, setUrl] = useState<string>();
  const { act, isBusy, problem } = useAction();
  const make = async () => {
    const { data, words } = await backUp();
    setBackup({ file: new Blob([new Uint8Array(data)], { type: 'application/octet-stream' }), words });
  };
  useEffect(() => act(make)(), []);
  useEffect(() => {
    if (backup === undefined) return undefined;
    const made = URL.createObjectURL(backup.file);
    setUrl(made);
    return () => URL.revokeObjectURL(made);
  }, [backup]);
  return (
    <Sheet title="Your backup" onClose={onClose}>
      {isBusy && <p>Making it …</p>}
      {problem}
      {backup && url && (
        <>
          <p>Write down these six words. They open the file, and Lend will not show them again.</p>
          <p className="secret" translate="no">
            {backup.words}
          </p>
          <a className="button" href={url} download={`lend-${new Date().toISOString().slice(0, 10)}.hearsay`}>
            Save the file
          </a>
          <p className="faint">
            Keep the file outside this device, and apart from the words. Anybody who has both can act as you.
          </p>
        </>
      )}
    </Sheet>
  );
}

function LinkSheet({ onClose }: { onClose: () => void }) {
  const [url, setUrl] = useState('');
  const [asking, setAsking] = useState<Newcomer & { answer: (isMine: boolean) => void }>();
  const { act, problem } = useAction();
  useEffect(() => {
    // Closing the sheet means no, also to a device that asks later.
    let refuse = () => {};
    const closed = new Promise<boolean>((resolve) => (refuse = () => resolve(false)));
    const ask = (newcomer: Newcomer) =>
      Promise.race([closed, new Promise<boolean>((answer) => setAsking({ ...newcomer, answer }))]);
    act(async () => setUrl(urlOf(await linkDevice(ask), { for: 'device' })))();
    return refuse;
  }, []);
  const agree = () => {
    asking?.answer(true);
    onClose();
  };
  return (
    <Sheet title="Link another device" onClose={onClose}>
      {asking ? (
        <>
          <p>
            Is <bdi>{asking.name}</bdi> yours, and does it show this number?
          </p>
          <p className="secret">{asking.code}</p>
          <div className="actions">
            <button onClick={onClose}>No</button>
            <button className="main" onClick={agree}>
              Yes, it is mine
            </button>
          </div>
        </>
      ) : (
        <>
          <p>Open this link on your other device, and keep this screen open. It works once, within an hour.</p>
          {problem}
          {url && <SharedLink url={url} />}
        </>
      )}
    </Sheet>
  );
}
