/** Makes this browser a device of somebody who already uses Lend, from a backup or with a link. */
import { useState } from 'react';
import { createDevice, isUnused, type Origin } from './lend.ts';
import { useOpenedLink } from './links.tsx';
import { Refusal, Sheet, useAction } from './parts.tsx';
import { deleteDatabases, DIR, FIRST_SCREEN, NAME } from './stored.ts';

/** The new device gets a database of its own, and the page switches only once it is complete. */
async function moveIn(origin: Origin): Promise<void> {
  await expectUnused();
  const dir = `lend-${crypto.getRandomValues(new Uint32Array(2)).join('-')}`;
  try {
    const name = await createDevice(dir, origin);
    await expectUnused(); // The user may have closed the sheet, and begun afresh.
    localStorage.setItem(NAME, name);
    localStorage.setItem(DIR, dir);
  } catch (error) {
    await deleteDatabases(dir);
    throw error;
  }
  sessionStorage.setItem(FIRST_SCREEN, 'Me');
  history.replaceState(history.state, '', location.pathname);
  location.reload();
}

async function expectUnused(): Promise<void> {
  if (!(await isUnused()))
    throw new Refusal('You have friends or offers here, which this would replace. Use another browser.');
}

// Other tabs would go on writing to the database that the user has left.
addEventListener('storage', ({ key }) => key === DIR && location.reload());

export function MoveIn() {
  const [sheet, setSheet] = useState<'backup' | 'link'>();
  const close = () => setSheet(undefined);
  return (
    <>
      <div className="actions">
        <button className="quiet" onClick={() => setSheet('backup')}>
          Restore a backup
        </button>
        <button className="quiet" onClick={() => setSheet('link')}>
          Join my other device
        </button>
      </div>
      {sheet === 'backup' && <RestoreSheet onClose={close} />}
      {sheet === 'link' && <JoinSheet opened="" onClose={close} />}
    </>
  );
}

export function OpenedDeviceLink() {
  const { isForDevice, link, forget } = useOpenedLink();
  return isForDevice && <JoinSheet key={link} opened={link} onClose={forget} />;
}

function RestoreSheet({ onClose }: { onClose: () => void }) {
  const [file, setFile] = useState<File>();
  const [words, setWords] = useState('');
  const { act, isBusy, problem } = useAction();
  const restore = async () => file && moveIn({ backup: { data: new Uint8Array(await file.arrayBuffer()), words } });
  return (
    <Sheet title="Restore a backup" onClose={onClose}>
      <form className="stack" onSubmit={act(restore)}>
        <label className="field">
          The backup’s file
          <input required type="file" onChange={({ target }) => setFile(target.files?.[0])} />
        </label>
        <label className="field">
          Its six words
          <input
            required
            name="words"
            autoComplete="off"
            autoCapitalize="none"
            spellCheck={false}
            value={words}
            onChange={({ target }) => setWords(target.value)}
          />
        </label>
        {problem}
        <button className="main" disabled={isBusy}>
          {isBusy ? 'Restoring …' : 'Restore'}
        </button>
      </form>
    </Sheet>
  );
}

const NO_ANSWER = 'Your other device does not answer. Keep Lend open there, and make a new link.';
const LINK_PROBLEMS = {
  HEARSAY_BAD_INVITE: 'This link does not work. Make a new one on your other device.',
  HEARSAY_REFUSED: 'Your other device said no.',
  HEARSAY_UNREACHABLE: NO_ANSWER,
  HEARSAY_TIMEOUT: NO_ANSWER,
};

function JoinSheet({ opened, onClose }: { opened: string; onClose: () => void }) {
  const [link, setLink] = useState(opened);
  const [code, showCode] = useState('');
  const { act, isBusy, problem } = useAction(LINK_PROBLEMS);
  return (
    <Sheet title="Join my other device" onClose={onClose}>
      <form className="stack" onSubmit={act(() => moveIn({ link, showCode }).finally(() => showCode('')))}>
        <p>
          Use only a link that you made yourself, with “Link another device” under Me. Both devices share everything.
        </p>
        <label className="field">
          The link
          <input required value={link} onChange={({ target }) => setLink(target.value)} />
        </label>
        {code && (
          <>
            <p>Say yes on your other device if it shows this number:</p>
            <p className="secret">{code}</p>
          </>
        )}
        {problem}
        <button className="main" disabled={isBusy}>
          {isBusy ? 'Joining …' : 'Join'}
        </button>
      </form>
    </Sheet>
  );
}
