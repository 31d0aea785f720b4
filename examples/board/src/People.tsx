import { useStatus } from 'hearsay/react';
import { useEffect, useState, type ReactNode } from 'react';
import { app, hasOthers, invite, join } from './share.ts';

export function People(): ReactNode {
  const { online, unconfirmed } = useStatus(app);
  const [link, setLink] = useState('');
  const [problem, setProblem] = useState('');
  const [isShared, setShared] = useState<boolean>();
  const [isJoining, setJoining] = useState(false);
  if (online.length > 0 && isShared !== true) setShared(true);
  const fail = (error: Error): void => setProblem(error.message);
  useEffect(() => {
    const follow = (): void => {
      if (!location.hash.startsWith('#hearsay:')) return;
      setJoining(true);
      void join(location.href)
        .catch(fail)
        .finally(() => setJoining(false));
    };
    follow();
    app.ready.then(hasOthers).then((has) => setShared((was) => was === true || has), fail);
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  const [text, className] = isJoining
    ? ['Waiting for your friend to open the board', 'status']
    : isShared !== true
      ? [isShared === undefined ? 'Loading' : 'Only you', 'status']
      : unconfirmed > 0
        ? [`${unconfirmed} unsent`, 'status unsent']
        : ['All sent', 'status'];
  return (
    <>
      <span className={className}>{text}</span>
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
          Send this link to one person. They join when you both have the board open.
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
