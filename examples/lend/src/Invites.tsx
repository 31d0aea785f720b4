/** Makes invite links, and accepts those of others. A link stands in the URL's fragment, which no host sees. */
import { generate } from 'lean-qr';
import { useEffect, useState } from 'react';
import { invite, redeem, waiting } from './lend.ts';
import { inWords, Sheet, useAction } from './parts.tsx';

export function useInvites(onAccepted: () => void) {
  const [opened, setOpened] = useState('');
  const [waits, setWaits] = useState(0);
  const [failure, setFailure] = useState('');
  const accept = (link: string) => {
    setFailure('');
    setWaits((count) => count + 1);
    void redeem(link)
      .catch((error: unknown) => setFailure(inWords(error)))
      .finally(() => setWaits((count) => count - 1));
  };
  useEffect(() => {
    const read = () => setOpened(location.hash.slice(1));
    read();
    addEventListener('hashchange', read);
    // Joining an earlier visit's wait tells how it ends.
    waiting().then((links) => links.forEach(accept), console.warn);
    return () => removeEventListener('hashchange', read);
  }, []);
  const close = () => {
    history.replaceState(null, '', location.pathname);
    setOpened('');
  };
  const notices = (
    <>
      {waits > 0 && (
        <p className="notice">You have accepted an invite. You will be friends once its sender opens Lend.</p>
      )}
      <p className="problem" role="alert">
        {failure}
      </p>
      {opened && (
        <Sheet title="You are invited" onClose={close}>
          <p>Become friends with the person who sent you this link? You will see each other’s offers.</p>
          <button className="main" onClick={() => (accept(opened), close(), onAccepted())}>
            Become friends
          </button>
        </Sheet>
      )}
    </>
  );
  return { accept, notices };
}

export function InviteSheet({ onClose }: { onClose: () => void }) {
  const [url, setUrl] = useState('');
  const [isCopied, setCopied] = useState(false);
  const { act, problem } = useAction();
  useEffect(() => act(async () => setUrl(`${location.origin}${location.pathname}#${await invite()}`))(), []);
  // Dark on white also in dark mode, as scanners expect.
  const draw = (canvas: HTMLCanvasElement | null) =>
    void (canvas && generate(url).toCanvas(canvas, { on: [0, 0, 0, 255], off: [255, 255, 255, 255] }));
  const copy = async () => {
    await navigator.clipboard.writeText(url);
    setCopied(true);
  };
  return (
    <Sheet title="Invite a friend" onClose={onClose}>
      <p>Let your friend scan this, or send the link. It works for one person, within a week.</p>
      {problem}
      {url && (
        <>
          <canvas className="qr" role="img" aria-label="QR code of the link" ref={draw} />
          <input readOnly aria-label="Link" value={url} onFocus={({ target }) => target.select()} />
          <div className="actions">
            <button className="main" onClick={act(copy)}>
              {isCopied ? 'Copied' : 'Copy the link'}
            </button>
            {'share' in navigator && (
              <button onClick={() => void navigator.share({ url }).catch(console.warn)}>Send it</button>
            )}
          </div>
        </>
      )}
    </Sheet>
  );
}

/** An app on the home screen gets no links from the browser. */
export function PasteSheet({ accept, onClose }: { accept: (link: string) => void; onClose: () => void }) {
  const [link, setLink] = useState('');
  return (
    <Sheet title="Use a friend’s link" onClose={onClose}>
      <form className="stack" onSubmit={(event) => (event.preventDefault(), accept(link), onClose())}>
        <label className="field">
          Paste it here
          <input required value={link} onChange={({ target }) => setLink(target.value)} />
        </label>
        <button className="main">Become friends</button>
      </form>
    </Sheet>
  );
}
