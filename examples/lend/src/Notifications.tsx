import { useState } from 'react';
import { BehaviorSubject } from 'rxjs';
import { isInIosBrowser } from './HomeScreen.tsx';
import { notifications, useOffers } from './lend.ts';
import { useAction, useLatest } from './parts.tsx';

const ASKED = 'lend-asked-to-notify';
/** The question shows both on the screen and in an open sheet. */
const wasAsked$ = new BehaviorSubject(false);
const STATES = {
  unsupported: isInIosBrowser
    ? 'Lend can notify you only from your Home Screen. It starts empty there, so make a backup under Me first.'
    : 'This browser cannot notify you.',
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
  const wasAsked = useLatest(wasAsked$) || localStorage.getItem(ASKED) !== null;
  const { act, isBusy, problem } = useAction();
  const close = () => {
    wasAsked$.next(true);
    localStorage.setItem(ASKED, 'yes');
  };
  // It stays until `enable` has an outcome, and after a failure.
  const [hasTried, setTried] = useState(false);
  const enable = () => {
    setTried(true);
    return notifications.enable().then(close);
  };
  if (wasAsked || (state !== 'off' && !hasTried) || !(hasOffered || hasWritten)) return problem;
  return (
    <section className="notice stack" aria-label="Notifications">
      <p>Want to know when somebody writes to you, even while Lend is closed?</p>
      <div className="row">
        <button className="main grow" disabled={isBusy} onClick={act(enable)}>
          {isBusy ? 'Turning on …' : 'Notify me'}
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
  return (
    <>
      <div className="row">
        <p className="faint grow">{STATES[state]}</p>
        {['off', 'unavailable'].includes(state) && (
          <button disabled={isBusy} onClick={act(notifications.enable)}>
            Turn on
          </button>
        )}
        {['on', 'pending', 'unavailable'].includes(state) && (
          <button disabled={isBusy} onClick={act(notifications.disable)}>
            Turn off
          </button>
        )}
      </div>
      {problem}
    </>
  );
}
