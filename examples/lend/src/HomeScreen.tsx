/** On iOS, only an app on the Home Screen gets pushes and keeps its storage, and it shares none with the browser. */
import { useState } from 'react';
import { LinkToCopy, useOpenedLink } from './links.tsx';

const { standalone, userAgent, maxTouchPoints } = navigator as Navigator & { standalone?: boolean };
// An iPad calls itself a Mac.
const isIos = /iPhone|iPad/.test(userAgent) || (userAgent.includes('Macintosh') && maxTouchPoints > 1);
export const isInIosBrowser = isIos && standalone !== true && top === self;

const RISK = 'In this browser, Lend cannot notify you, and may lose your friends after a week without a visit.';

export function InstallFirst({ onSkip }: { onSkip: () => void }) {
  const { link, isForDevice } = useOpenedLink();
  return (
    <main className="welcome">
      <img src="icon.svg" alt="" width="64" height="64" />
      <h1>Add Lend to your Home Screen</h1>
      <p>Tap Share, then Add to Home Screen, and open Lend there. {RISK}</p>
      {link && (
        <>
          <p>
            Copy your link first. In the app, paste it under{' '}
            {isForDevice ? '“Join my other device”' : 'Friends, “I have a link”'}.
          </p>
          <LinkToCopy url={location.href} />
        </>
      )}
      <button className="quiet" onClick={onSkip}>
        Stay in this browser
      </button>
    </main>
  );
}

/** A link between devices would need both pages awake on one phone, so a backup carries the user over. */
export function MoveToHomeScreen({ toBackup }: { toBackup: () => void }) {
  const [isClosed, setClosed] = useState(false);
  if (isClosed) return null;
  return (
    <section className="notice stack" aria-label="Home Screen">
      <p>{RISK} Make a backup, add Lend to your Home Screen, and restore the backup there.</p>
      <div className="row">
        <button className="main grow" onClick={toBackup}>
          Go to backups
        </button>
        <button onClick={() => setClosed(true)}>Later</button>
      </div>
    </section>
  );
}
