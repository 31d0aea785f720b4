import { useEffect, useMemo, useState } from 'react';
import { Borrow } from './Borrow.tsx';
import { chatsOf, Chats } from './Chats.tsx';
import { Friends } from './Friends.tsx';
import { InstallFirst, isInIosBrowser, MoveToHomeScreen } from './HomeScreen.tsx';
import { useInvites } from './Invites.tsx';
import { people$, ready, rename, replies$, useSending } from './lend.ts';
import { Me } from './Me.tsx';
import { Mine } from './Mine.tsx';
import { MoveIn, OpenedDeviceLink } from './MoveIn.tsx';
import { NotifyOffer, NotifySwitch } from './Notifications.tsx';
import { Icon, Placeholders, useAction, useLatest } from './parts.tsx';
import { FIRST_SCREEN, NAME } from './stored.ts';

const SCREENS = [
  { label: 'Borrow', icon: 'search', title: 'Things to borrow' },
  { label: 'Lend', icon: 'box', title: 'Things I lend' },
  { label: 'Chats', icon: 'chat', title: 'Chats' },
  { label: 'Friends', icon: 'people', title: 'Friends' },
  { label: 'Me', icon: 'person', title: 'Backup and devices' },
] as const;

const firstScreen = SCREENS.find(({ label }) => label === sessionStorage.getItem(FIRST_SCREEN)) ?? SCREENS[0];
sessionStorage.removeItem(FIRST_SCREEN);

export function App() {
  const [name, setName] = useState(() => localStorage.getItem(NAME));
  const [isAdvised, setAdvised] = useState(!isInIosBrowser);
  const choose = async (chosen: string) => {
    await rename(chosen);
    localStorage.setItem(NAME, chosen);
    setName(chosen);
  };
  if (name === null && !isAdvised) return <InstallFirst onSkip={() => setAdvised(true)} />;
  return (
    <>
      {name === null ? <Welcome choose={choose} /> : <Screens name={name} />}
      <OpenedDeviceLink />
    </>
  );
}

function Welcome({ choose }: { choose: (name: string) => Promise<void> }) {
  const [name, setName] = useState('');
  const { act, isBusy, problem } = useAction();
  return (
    <main className="welcome">
      <img src="icon.svg" alt="" width="64" height="64" />
      <h1>Why buy a ladder?</h1>
      <p>Lend and borrow things among your friends, and theirs. There is no account, and no public list.</p>
      <form className="stack" onSubmit={act(() => choose(name.trim()))}>
        <label className="field">
          What do your friends call you?
          <input
            required
            pattern=".*\S.*"
            maxLength={20}
            value={name}
            onChange={(event) => setName(event.target.value)}
          />
        </label>
        {problem}
        <button className="main" disabled={isBusy}>
          Start
        </button>
      </form>
      <MoveIn />
    </main>
  );
}

function useReady(): boolean {
  const [isReady, setReady] = useState(false);
  useEffect(() => void ready.then(() => setReady(true), console.warn), []);
  return isReady;
}

function Screens({ name }: { name: string }) {
  const [screen, setScreen] = useState(firstScreen);
  const knownPeople = useLatest(people$);
  const people = knownPeople ?? [];
  const replies = useLatest(replies$);
  // Until then each list is empty, whatever the device has stored.
  const isReady = useReady() && knownPeople !== undefined;
  const chats = useMemo(() => chatsOf(replies ?? []), [replies]);
  const invites = useInvites(() => setScreen(SCREENS[3]));
  const toAnswer = chats.filter(({ last }) => !last.isMine).length;
  const hasFriends = people.length > 0;
  // A browser may clear a site's storage. Firefox asks the user, so this waits until there is something to lose.
  useEffect(() => void (hasFriends && navigator.storage?.persist().catch(console.warn)), [hasFriends]);
  return (
    <>
      <header>
        <h1>{screen.title}</h1>
        <Status isReady={isReady} isNew={!hasFriends && screen.label === 'Borrow'} />
      </header>
      <main>
        {invites.notices}
        {isInIosBrowser && hasFriends && <MoveToHomeScreen toBackup={() => setScreen(SCREENS[4])} />}
        <NotifyOffer hasWritten={chats.some(({ first }) => first.isMine)} />
        {!isReady && screen.label !== 'Me' && <Placeholders />}
        {isReady && screen.label === 'Borrow' && <Borrow name={name} people={people} />}
        {isReady && screen.label === 'Lend' && <Mine name={name} people={people} />}
        {isReady && screen.label === 'Chats' && <Chats name={name} chats={chats} people={people} />}
        {isReady && screen.label === 'Chats' && <NotifySwitch />}
        {isReady && screen.label === 'Friends' && <Friends name={name} people={people} accept={invites.accept} />}
        {screen.label === 'Me' && <Me isNew={knownPeople?.length === 0} />}
      </main>
      <nav>
        {SCREENS.map((one) => (
          <button key={one.label} aria-current={one === screen} onClick={() => setScreen(one)}>
            <Icon name={one.icon} />
            {one.label}
            {one.label === 'Chats' && toAnswer > 0 && (
              <span className="count">
                {toAnswer}
                <span className="unseen"> to answer</span>
              </span>
            )}
          </button>
        ))}
      </nav>
    </>
  );
}

/** A page in a frame has no tab of its own. */
const ALL_SENT = top === self ? 'All sent. You can close this tab.' : 'All sent.';

/** `undefined` once the tab may be closed. */
function warningOf(status: ReturnType<typeof useSending>, isReady: boolean): string | undefined {
  if (status.isStorageFull) return 'This device is full. Make some room.';
  if (status.isStorageBlocked) return 'This browser lets Lend save nothing.';
  if (status.needsReload) return 'Something went wrong. Reload the page.';
  if (!isReady) return 'Starting …';
  if (status.isKeeperFull) return 'No room for more. Withdraw some offers.';
  if (status.isKeeperAway)
    return status.unconfirmed > 0 || status.isSyncing ? 'Not sent yet. Come back when online.' : 'You are offline.';
  if (status.unconfirmed > 0) return 'Sending. Keep this tab open.';
  return status.isSyncing && 'Catching up. Keep this tab open.';
}

/** @param isNew a newcomer's first screen must not send them away */
function Status({ isReady, isNew }: { isReady: boolean; isNew: boolean }) {
  const warning = warningOf(useSending(), isReady);
  return (
    <p className={warning ? 'status busy' : 'status'} role="status">
      <Icon name={warning ? 'clock' : 'check'} />
      {warning ?? (isNew ? 'Ready for your first friend.' : ALL_SENT)}
    </p>
  );
}
