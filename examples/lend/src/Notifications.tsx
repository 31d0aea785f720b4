import { useState } from 'react';
import { notifications, useOffers } from './lend.ts';
import { useAction, useLatest } from './parts.tsx';

const ASKED = 'lend-asked-to-notify';
const STATES = {
  unsupported: 'This browser cannot notify you. An iPhone can, if you use Lend from its Home Screen.',
  denied: 'Notifications are blocked in your browser’s settings.',
  unavailable: 'Notifications are not available right now.',
  off: 'Notifications are off.',
  pending: 'Turning notifications on. This needs the internet.',
  on: 'You get a notification when somebody writes to you.',
};

/** Asks once, when the user first has an answer to wait for. */
export function NotifyOffer({ hasWritten }: { hasWritten: boolean }) {
  const state = useLatest(notifications.state$);
  const hasOffered = useOffers().some(({ isMine }) => isMine);
  const [wasAsked, setAsked] = useState(() => localStorage.getItem(ASKED) !== null);
  const { act, isBusy, problem } = useAction();
  const close = () => {
    setAsked(true);
    localStorage.setItem(ASKED, 'yes');
  };
  if (wasAsked || state !== 'off' || !(hasOffered || hasWritten)) return problem;
  return (
    <section className="notice stack" aria-label="Notifications">
      <p>Want to know when somebody writes to you, even while Lend is closed?</p>
      <div className="row">
        <button className="main grow" disabled={isBusy} onClick={act(() => notifications.enable().then(close))}>
          Notify me
        </button>
        <button onClick={close}>Not now</button>
      </div>
      {problem}
    </section>
  );
}

export function NotifySwitch() {
  const state = useLatest(notifications.state$) ?? notifications.state;
  const { act, isBusy, problem } = useAction();
  const isOn = state === 'on' || state === 'pending';
  return (
    <>
      <div className="row">
        <p className="faint grow">{STATES[state]}</p>
        {(isOn || state === 'off') && (
          <button disabled={isBusy} onClick={act(isOn ? notifications.disable : notifications.enable)}>
            {isOn ? 'Turn off' : 'Turn on'}
          </button>
        )}
      </div>
      {problem}
    </>
  );
}
