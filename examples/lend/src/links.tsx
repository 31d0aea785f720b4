/** Links for a friend or for a second device. They stand in the URL's fragment, which no host sees. */
import { generate } from 'lean-qr';
import { useEffect, useState } from 'react';
import { useAction } from './parts.tsx';

/** The fields go first, since hearsay finds a link after any text, but refuses one with further parameters. */
export const urlOf = (link: string, fields: { from: string } | { for: 'device' }) =>
  `${location.origin}${location.pathname}#${new URLSearchParams(fields)}&${link}`;

/** The link with which the page was opened, or `''`. Nothing proves `from`. */
export function useOpenedLink() {
  const [fragment, setFragment] = useState(location.hash.slice(1));
  useEffect(() => {
    const read = () => setFragment(location.hash.slice(1));
    addEventListener('hashchange', read);
    return () => removeEventListener('hashchange', read);
  }, []);
  const forget = () => {
    history.replaceState(history.state, '', location.pathname);
    setFragment('');
  };
  const fields = new URLSearchParams(fragment);
  return {
    link: fragment,
    from: fields.get('from')?.slice(0, 20),
    isForDevice: fields.get('for') === 'device',
    forget,
  };
}

export function SharedLink({ url }: { url: string }) {
  // Dark on white also in dark mode, as scanners expect.
  const draw = (canvas: HTMLCanvasElement | null) =>
    void (canvas && generate(url).toCanvas(canvas, { on: [0, 0, 0, 255], off: [255, 255, 255, 255] }));
  return (
    <>
      <canvas className="qr" role="img" aria-label="QR code of the link" ref={draw} />
      <LinkToCopy url={url} />
    </>
  );
}

export function LinkToCopy({ url }: { url: string }) {
  const [isCopied, setCopied] = useState(false);
  const { act, problem } = useAction();
  const copy = async () => {
    await navigator.clipboard.writeText(url);
    setCopied(true);
  };
  return (
    <>
      <input readOnly aria-label="Link" value={url} onFocus={({ target }) => target.select()} />
      {problem}
      <div className="actions">
        <button className="main" onClick={act(copy)}>
          {isCopied ? 'Copied' : 'Copy the link'}
        </button>
        {'share' in navigator && (
          <button onClick={() => void navigator.share({ url }).catch(console.warn)}>Send it</button>
        )}
      </div>
    </>
  );
}
