/** The web page's root component, and its keyboard shortcuts. */
import type { VNode } from 'preact';
import { Newcomer } from './panels/devices.tsx';
import { Details } from './panels/person-or-message-details.tsx';
import { Invite, inviting } from './panels/invite-dialog.tsx';
import { Heading } from './graph/message-recipients-heading.tsx';
import { PeopleGraph } from './graph/people-graph.tsx';
import { StatsTable } from './graph/stats-table.tsx';
import { show, shown } from './graph/propagation-playback.ts';
import { Composer } from './chat/composer.tsx';
import { all, attempt, demoGraph, isUp, selectPerson, me, people, person, announcement, status } from './ui-state.ts';
import { Timeline } from './chat/timeline.tsx';
import { Undo } from './chat/undoable-friend-removal.tsx';
import { times } from './text-formatting.ts';
import { isProfileOpen, Profile } from './panels/profile.tsx';

export function App(): VNode {
  if (status.value === 'locked') return <Locked />;
  const isPractice = demoGraph.value !== undefined;
  // Wait for the snapshot, which decides the composer's position: moving it later would lose the typed text.
  const say = all.value !== undefined && <Composer />;
  return (
    <>
      <header class="top">
        <span class="name">hearsay</span>
        <Status />
        {!isPractice && me.value !== undefined && (
          <button onClick={() => (isProfileOpen.value = true)}>
            <span class="hidden">You: </span>
            {me.value.name}
          </button>
        )}
        <button class="primary" onClick={() => (inviting.value = true)}>
          Invite a friend
        </button>
      </header>
      <main class={isPractice ? status.value : `${status.value} real`}>
        <section class="stage" aria-label="Who hears whom">
          <Heading />
          <PeopleGraph />
          {isPractice ? say : <Details />}
        </section>
        <div class="side">
          {isPractice && <Details />}
          <Timeline />
          {!isPractice && say}
        </div>
        <StatsTable />
      </main>
      <Undo />
      <Invite />
      <Profile />
      <Newcomer />
      <p class="hidden" role="log">
        {announcement.value}
      </p>
    </>
  );
}

function Status(): VNode {
  const isPractice = demoGraph.value !== undefined && status.value === 'live';
  return (
    <p role="status" class={`status ${status.value}`}>
      {isPractice ? 'These friends are pretend.' : stateOf()}
      {!isPractice && isSilent() && (
        <button class="text" onClick={() => (isProfileOpen.value = true)}>
          Check your friends
        </button>
      )}
      {isPractice && (
        <>
          <span> Nothing leaves this machine.</span>{' '}
          <button class="text" onClick={() => void attempt({ do: 'practise', on: false })}>
            Stop practising
          </button>
        </>
      )}
    </p>
  );
}

function isSilent(): boolean {
  return status.value === 'live' && me.value?.restored?.isConfirmed === false;
}

function stateOf(): string {
  if (status.value === 'lost') return 'hearsay has stopped. This page goes on when it runs again.';
  if (status.value === 'crowded') return 'Too many of these pages are open. Close some, and this one goes on.';
  if (all.value === undefined) return 'Connecting …';
  if (isSilent()) return 'Your messages to all friends wait, since this device began with a backup.';
  if (people.value.length === 0) return 'No friends yet';
  const connected = people.value.filter((one) => one.relation === 'friend' && isUp(one)).length;
  return connected === 0
    ? 'All your friends are away. They hear you when they are back.'
    : `${times(connected, 'friend', 'friends')} connected`;
}

function Locked(): VNode {
  const open = (event: SubmitEvent): void => {
    event.preventDefault();
    const link = new FormData(event.currentTarget as HTMLFormElement).get('link') as string;
    location.hash = link.trim().replace(/^.*#/, '');
  };
  return (
    <main class="locked">
      <h1>This page needs its key</h1>
      <p>Type “hearsay” in the terminal again, or paste the link that it printed. The key is in it.</p>
      <form class="copy" onSubmit={open}>
        <input name="link" aria-label="The link with the key" required autofocus autocomplete="off" />
        <button class="primary">Open</button>
      </form>
    </main>
  );
}

/** `/` focuses the composer. Escape closes a person's details, or else follows new messages again. */
export function listenToKeys(): void {
  addEventListener('keydown', (event) => {
    if (
      event.target instanceof HTMLInputElement ||
      event.target instanceof HTMLTextAreaElement ||
      event.target instanceof HTMLSelectElement ||
      event.metaKey ||
      event.ctrlKey ||
      event.altKey ||
      inviting.value
    )
      return;
    if (event.key === '/') {
      event.preventDefault();
      document.getElementById('say')?.focus();
    } else if (event.key === 'Escape') {
      if (person.value === '') show(shown.value);
      else selectPerson('');
    }
  });
}
