/** Makes invite links, and accepts those of others. */
import { useEffect, useState } from 'react';
import { invite, redeem, waiting } from './lend.ts';
import { SharedLink, urlOf, useOpenedLink } from './links.tsx';
import { inWords, Sheet, useAction } from './parts.tsx';
import { ACCEPTED } from './stored.ts';

/** The page cannot tell whether the user has removed the sender, or the tab froze and lost track of the invite. */
const WAIT_ENDED = 'Lend has stopped waiting for an invite. If you still want to be friends, open its link again.';

const accepted = () => JSON.parse(localStorage.getItem(ACCEPTED) ?? '[]') as string[];

/**
 * The node can save a link only once it has started, so the page keeps it until then. A copy that stayed longer would
 * add the sender again after another device has removed them.
 */
async function redeemAcrossReloads(link: string): Promise<void> {
  const others = () => accepted().filter((one) => one !== link);
  localStorage.setItem(ACCEPTED, JSON.stringify([...others(), link]));
  const forget = () => localStorage.setItem(ACCEPTED, JSON.stringify(others()));
  await redeem(link, true, forget).finally(forget);
}

export function useInvites(onAccepted: () => void) {
  const opened = useOpenedLink();
  const [waits, setWaits] = useState(0);
  const [failure, setFailure] = useState('');
  const follow = (wait: Promise<void>) => {
    setFailure('');
    setWaits((count) => count + 1);
    void wait
      .catch((error: unknown) => setFailure(inWords(error, { HEARSAY_CLOSED: WAIT_ENDED })))
      .finally(() => setWaits((count) => count - 1));
  };
  const accept = (link: string) => follow(redeemAcrossReloads(link));
  // Joining an earlier visit's wait tells how it ends.
  useEffect(() => {
    const earlier = accepted();
    earlier.forEach(accept);
    waiting((links) => {
      for (const link of links) if (!earlier.includes(link)) follow(redeem(link, false));
    }).catch(console.warn);
  }, []);
  const agree = () => {
    accept(opened.link);
    opened.forget();
    onAccepted();
  };
  const notices = (
    <>
      {waits > 0 && (
        <p className="notice">You have accepted an invite. You will be friends once its sender opens Lend.</p>
      )}
      <p className="problem" role="alert">
        {failure}
      </p>
      {opened.link && !opened.isForDevice && (
        <Sheet title="You are invited" onClose={opened.forget}>
          {opened.from && (
            <p>
              This link says that it is from <b dir="auto">{opened.from}</b>.
            </p>
          )}
          <p>Become friends with the person who sent it to you? You will see each other’s offers.</p>
          <button className="main" onClick={agree}>
            Become friends
          </button>
        </Sheet>
      )}
    </>
  );
  return { accept, notices };
}

export function InviteSheet({ name, onClose }: { name: string; onClose: () => void }) {
  const [url, setUrl] = useState('');
  const { act, problem } = useAction();
  useEffect(() => act(async () => setUrl(urlOf(await invite(), { from: name })))(), []);
  return (
    <Sheet title="Invite a friend" onClose={onClose}>
      <p>Let your friend scan this, or send the link. It works for one person, within a week.</p>
      {problem}
      {url && <SharedLink url={url} />}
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
