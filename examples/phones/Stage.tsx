/** The page around the three phones. */
import { createRoot } from 'react-dom/client';
import './stage.css';
import { hintOf, NAMES, type Name, type Story } from './story.ts';
import { startAgain, urlOf, useObstacle, usePhones } from './use-phones.ts';

declare const CODE: string; // serve.mjs fills it in.

const STEPS = [
  'Bob and Cat go offline',
  'Ann offers a tent',
  'Ann offers her keys',
  'Ann leaves, Bob comes',
  'Bob leaves, Cat comes',
];
const FRIENDS = { Ann: 'Bob’s friend', Bob: 'Friend of both', Cat: 'Bob’s friend' };

type Phones = ReturnType<typeof usePhones>;

function Page() {
  const obstacle = useObstacle();
  if (obstacle === undefined) return <Stage />;
  return (
    <div className="obstacle" role="alert">
      <h1>{obstacle === 'ended' ? 'The command has ended.' : 'The phones are in another tab.'}</h1>
      {obstacle === 'ended' && (
        <p>
          Run <code>npm run phones</code> to begin again.
        </p>
      )}
      <button className="next" onClick={() => location.reload()}>
        {obstacle === 'ended' ? 'Reload' : 'Show them here'}
      </button>
    </div>
  );
}

function Stage() {
  const phones = usePhones();
  const { story, flip, failure } = phones;
  return (
    <>
      <div className="guide">
        <p className="brand">hearsay</p>
        <h1>Word gets around, as far as you allow.</h1>
        <p className="intro faint">Three people lend things. Ann and Cat are strangers, and Bob is a friend of both.</p>
        <div aria-live="polite">{story.isOver ? <Outcome story={story} /> : <Steps {...phones} />}</div>
        {failure && (
          <p className="box" role="alert">
            {failure}
          </p>
        )}
        <p className="about faint small">
          Each phone runs <code>examples/lend</code> with its own node and storage. A relay on this computer holds their
          messages, and cannot read them.{' '}
          <button className="again" onClick={startAgain}>
            Start again
          </button>
        </p>
      </div>
      <div className="phones">
        {NAMES.map((name) => (
          <Phone key={name} name={name} story={story} flip={() => flip(name)} />
        ))}
      </div>
      <figure className="source box">
        <figcaption className="faint small">
          <p>
            The same story as a complete program, which wraps the two methods of <code>shelf</code>. With{' '}
            <code>outbox</code>, an offer waits at this page’s relay.
          </p>
          <p>
            Save it as <code>shelf.mjs</code> in a project that has hearsay and zod. Run <code>node shelf.mjs ann</code>
            . In further terminals, run it with <code>bob</code> and Ann’s invite in quotes, and with <code>cat</code>{' '}
            and Bob’s.
          </p>
        </figcaption>
        <pre tabIndex={0}>{CODE}</pre>
      </figure>
    </>
  );
}

function Steps({ story, switchTo, offer, canOffer }: Phones) {
  const { done, text, click } = hintOf(story);
  const isThing = click === 'tent' || click === 'keys';
  const isReady = isThing ? canOffer : click !== undefined;
  // One button stays in one place, so that it keeps the pointer and the keyboard's focus through all steps.
  const next = () => isReady && click && (isThing ? offer(click) : switchTo(click));
  const label = isThing ? `Offer the ${click}` : click && `Only ${click} online`;
  return (
    <div className="box">
      <ol>
        {STEPS.map((step, at) => (
          <li
            key={step}
            className={at < done ? 'done' : undefined}
            aria-current={story.isSetUp && at === done && 'step'}
          >
            {step}
          </li>
        ))}
      </ol>
      <p className="hint">{text}</p>
      <button className="next" aria-disabled={!isReady} onClick={next}>
        {isReady ? label : 'One moment …'}
      </button>
    </div>
  );
}

function Outcome({ story: { phones, hasOverlapped } }: { story: Story }) {
  const haveKeysSpread = phones.Cat.offers.includes('keys');
  const isTentOffered = [phones.Ann, phones.Cat].every(({ offers }) => offers.includes('tent'));
  return (
    <div className="box outcome">
      <h2>{hasOverlapped ? 'The tent reached Cat.' : 'The tent reached Cat, with no two phones online together.'}</h2>
      <p>Ann offered it to friends of friends, so Bob’s phone passed it on.</p>
      <h2>{haveKeysSpread ? 'Cat has the keys, too.' : 'The keys stopped at Bob.'}</h2>
      <p>{haveKeysSpread ? 'Ann’s friends or her offer have changed.' : 'Ann offered them only to her own friends.'}</p>
      <p className="hint">
        <b>Your turn.</b>{' '}
        {isTentOffered
          ? 'Tap the tent on Cat’s phone, and ask for it. Ann finds the question under Chats, even if you switch Cat off first.'
          : 'The tent is no longer on offer. Offer something else under Lend, and see who gets it.'}
      </p>
    </div>
  );
}

function Phone({ name, story, flip }: { name: Name; story: Story; flip: () => void }) {
  const { isOn } = story.phones[name];
  return (
    <section id={name} aria-label={name}>
      <div className="owner">
        <h2>{name}</h2>
        <span className="faint small">{FRIENDS[name]}</span>
        <button
          role="switch"
          aria-label={`${name}’s phone`}
          aria-checked={isOn}
          disabled={!story.isSetUp}
          onClick={flip}
        />
      </div>
      <div className="phone">
        {isOn ? (
          <iframe
            title={`Lend on ${name}’s phone`}
            src={urlOf(name, story.round)}
            allow="clipboard-write"
            inert={!story.isSetUp}
          />
        ) : (
          <p className="off">
            <svg viewBox="0 0 24 24" aria-hidden>
              <path d="M20 14.5A8.5 8.5 0 0 1 9.5 4 8.5 8.5 0 1 0 20 14.5Z" />
            </svg>
            <b>{name} is offline</b>
            The page is closed, and nothing runs.
          </p>
        )}
      </div>
    </section>
  );
}

createRoot(document.querySelector('main') as Element).render(<Page />);
