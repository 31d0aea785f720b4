/** Connects the story to the three frames, and keeps it across a reload. */
import { useEffect, useState } from 'react';
import type { FromPhone, ToPhone } from './messages.ts';
import { NAMES, newStory, withPhone, type Name, type Story, type Thing } from './story.ts';

// serve.mjs fills them in.
declare const ORIGINS: Readonly<Record<Name, string>>;
declare const RUN: string;

const STORY = 'phones-story';

/** Each run has a new relay, and half a set-up cannot go on, so both begin a new round. */
function firstStory(): Story {
  const saved = JSON.parse(localStorage.getItem(STORY) ?? '{}') as { run?: string; story?: Story };
  return saved.run === RUN && saved.story?.isSetUp ? saved.story : newStory(crypto.randomUUID());
}

export function startAgain(): void {
  // Nothing saves the story after this event.
  addEventListener('pagehide', () => localStorage.removeItem(STORY));
  location.reload();
}

export const urlOf = (name: Name, round: string) =>
  `${ORIGINS[name]}/?${new URLSearchParams({ name, round, stage: location.origin })}`;

const windowOf = (name: Name) => document.querySelector<HTMLIFrameElement>(`#${name} iframe`)?.contentWindow;
const tell = (name: Name, message: ToPhone) => windowOf(name)?.postMessage(message, ORIGINS[name]);

export function usePhones() {
  const [story, setStory] = useState(firstStory);
  const [started, setStarted] = useState<readonly Name[]>([]);
  const [failure, setFailure] = useState('');
  useEffect(() => localStorage.setItem(STORY, JSON.stringify({ run: RUN, story })), [story]);
  useEffect(() => {
    const hear = ({ source, origin, data }: MessageEvent<FromPhone>) => {
      const name = NAMES.find((one) => ORIGINS[one] === origin && windowOf(one) === source);
      if (name === undefined) return;
      if (data.type === 'Started') setStarted((names) => [...new Set([...names, name])]);
      if (data.type === 'Invited') tell(data.friend, { type: 'SetUp', link: data.link });
      if (data.type === 'Changed') setStory((before) => withPhone(before, name, data.report));
      if (data.type === 'Failed') setFailure(`${name}’s phone has failed. ${data.reason}`);
    };
    addEventListener('message', hear);
    return () => removeEventListener('message', hear);
  }, []);
  const isSetUpDue = !story.isSetUp && started.length === NAMES.length;
  useEffect(() => {
    if (isSetUpDue) tell('Bob', { type: 'SetUp' });
  }, [isSetUpDue]);
  const flip = (name: Name) => {
    const change = story.phones[name].isOn ? { isOn: false } : { isOn: true, isSettled: false };
    setStarted((names) => names.filter((one) => one !== name));
    setStory((before) => withPhone(before, name, change));
  };
  const switchTo = (name: Name) => NAMES.filter((one) => story.phones[one].isOn !== (one === name)).forEach(flip);
  const offer = (thing: Thing) => tell('Ann', { type: 'Offer', thing });
  return { story, failure, flip, switchTo, offer, canOffer: started.includes('Ann') };
}

/** Says why this tab cannot show the phones, if so. */
export function useObstacle(): 'ended' | 'elsewhere' | undefined {
  const [obstacle, setObstacle] = useState<'ended' | 'elsewhere'>();
  useEffect(() => {
    const run = new EventSource('run');
    run.onmessage = ({ data }) => (data === RUN ? setObstacle(undefined) : location.reload());
    run.onerror = () => setObstacle('ended');
    // A second tab would keep running a phone that this one shows as off, so the newest tab takes over.
    navigator.locks
      .request(STORY, { steal: true }, () => new Promise(() => {}))
      .catch(() => {
        run.close();
        setObstacle('elsewhere');
      });
  }, []);
  return obstacle;
}
