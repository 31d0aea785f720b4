import { useStatus } from 'hearsay/react';
import { useEffect, useState } from 'react';
import type { ReactNode } from 'react';
import { app, invite, join } from './share.ts';

export function People(): ReactNode {
  const { online, unconfirmed } = useStatus(app);
  const [link, setLink] = useState('');
  const [problem, setProblem] = useState('');
  const [isReady, setReady] = useState(false);
  const fail = (error: Error): void => setProblem(error.message);
  useEffect(() => {
    const follow = (): void => void join().catch(fail);
    follow();
    app.ready.then(() => setReady(true), fail);
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return (
    <>
      <span className={unconfirmed > 0 ? 'status unsent' : 'status'}>
        {!isReady ? 'Loading' : unconfirmed > 0 ? `${unconfirmed} unsent` : 'All sent'}
      </span>
      <ul className="online" aria-label="Online">
        {online.map(({ id, name }) => (
          <li key={id}>{name}</li>
        ))}
      </ul>
      <button className="invite" onClick={() => (setProblem(''), void invite().then(setLink, fail))}>
        Invite
      </button>
      {link && (
        <label className="link">
          Send this link to one person, and keep the page open until they join.
          <input
            readOnly
            autoFocus
            value={link}
            onFocus={({ target }) => target.select()}
            onBlur={() => document.hasFocus() && setLink('')}
          />
        </label>
      )}
      {problem && <p role="alert">{problem}</p>}
    </>
  );
}
