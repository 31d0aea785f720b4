/** The pieces that several screens use. */
import { useEffect, useId, useMemo, useRef, useState, type ReactNode, type SyntheticEvent } from 'react';
import type { Observable } from 'rxjs';
import { catchBack } from './back-button.ts';
import type { Friend } from './lend.ts';

const ICONS = {
  search: 'M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0ZM15.5 15.5 20 20',
  box: 'M4 7.5 12 3l8 4.5v9L12 21l-8-4.5ZM4 7.5l8 4.5 8-4.5M12 12v9',
  chat: 'M6 4h12a2 2 0 0 1 2 2v9a2 2 0 0 1-2 2H9l-5 4V6a2 2 0 0 1 2-2Z',
  people:
    'M12.5 8a3.5 3.5 0 1 1-7 0 3.5 3.5 0 0 1 7 0ZM3 20a6 6 0 0 1 12 0M16 4.7a3.5 3.5 0 0 1 0 6.6M18 14.8a6 6 0 0 1 3 5.2',
  person: 'M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0ZM5 21a7 6 0 0 1 14 0',
  plus: 'M12 5v14M5 12h14',
  close: 'M6 6l12 12M18 6 6 18',
  check: 'm4 13 5 5L20 7',
  clock: 'M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0ZM12 7v5l3 2',
  send: 'M12 19V5m-6 6 6-6 6 6',
};
export type IconName = keyof typeof ICONS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg className="icon" viewBox="0 0 24 24" aria-hidden>
      <path d={ICONS[name]} />
    </svg>
  );
}

/** A data URL, since an object URL can be revoked before its image has begun to load. */
const urlOf = (jpeg: Uint8Array) =>
  `data:image/jpeg;base64,${btoa(Array.from(jpeg, (byte) => String.fromCharCode(byte)).join(''))}`;

export function Photo({ bytes }: { bytes: Uint8Array | undefined }) {
  const url = useMemo(() => bytes && urlOf(bytes), [bytes]);
  const [broken, setBroken] = useState<string>();
  return (
    <span className="photo">
      {url && url !== broken ? <img src={url} alt="" onError={() => setBroken(url)} /> : <Icon name="box" />}
    </span>
  );
}

export function Empty({ icon, title, children }: { icon: IconName; title: string; children: ReactNode }) {
  return (
    <div className="empty">
      <Icon name={icon} />
      <h2>{title}</h2>
      <p>{children}</p>
    </div>
  );
}

/** Stands for a list that is still being read. The status says so in words. */
export function Placeholders() {
  return (
    <div className="placeholders" aria-hidden>
      <span />
      <span />
      <span />
    </div>
  );
}

export function Sheet({ title, onClose, children }: { title: string; onClose: () => void; children: ReactNode }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => {
    dialog.current?.showModal();
    catchBack();
  }, []);
  return (
    <dialog ref={dialog} aria-labelledby={id} onClose={onClose}>
      <div className="stack">
        <div className="row">
          <h2 id={id} className="grow" dir="auto" tabIndex={-1}>
            {title}
          </h2>
          <button className="round" aria-label="Close" onClick={() => dialog.current?.close()}>
            <Icon name="close" />
          </button>
        </div>
        {children}
      </div>
    </dialog>
  );
}

/** By an error's `code`, `field` or `name`. */
const PROBLEMS: Record<string, string> = {
  HEARSAY_BAD_INVITE: 'This link does not work. It may be cut off, or your own. Ask your friend for a new one.',
  HEARSAY_INVITE_EXPIRED: 'This link is too old. Ask your friend for a new one.',
  HEARSAY_INVITE_USED: 'Somebody has already used this link. Ask your friend for a new one.',
  HEARSAY_NO_ADDRESS: 'An invite needs the internet. Try again when you are online.',
  HEARSAY_LOCKED: 'Lend is busy in another tab. Close that one, and try again.',
  HEARSAY_STORE_FAILED: 'This could not be saved. Your device may be full.',
  'backup.data': 'This file is no backup, or it is damaged, or a newer Lend made it.',
  'backup.words': 'These words do not open this file. Check their spelling and their order.',
  InvalidStateError: 'This picture cannot be read. Try another one.',
};

/** An error whose message is meant for the user. */
export class Refusal extends Error {}

export function inWords(error: unknown, own: typeof PROBLEMS = {}): string {
  if (error instanceof Refusal) return error.message;
  console.warn(error);
  const { code = '', field = '', name = '' } = error as { code?: string; field?: string; name?: string };
  return own[code] ?? PROBLEMS[code] ?? PROBLEMS[field] ?? PROBLEMS[name] ?? 'That did not work. Please try again.';
}

/** `act(work)` makes a handler. `problem` is an element that says why the last one failed. */
export function useAction(ownProblems?: typeof PROBLEMS) {
  const [text, setText] = useState('');
  const [isBusy, setBusy] = useState(false);
  const act = (work: () => Promise<unknown>) => (event?: SyntheticEvent) => {
    if (event?.type === 'submit') event.preventDefault();
    setText('');
    setBusy(true);
    void work()
      .catch((error: unknown) => setText(inWords(error, ownProblems)))
      .finally(() => setBusy(false));
  };
  const problem = (
    <p className="problem" role="alert">
      {text}
    </p>
  );
  return { act, isBusy, problem };
}

/** The latest value of a stream, or `undefined` before its first. */
export function useLatest<T>(values$: Observable<T>): T | undefined {
  const [value, setValue] = useState<T>();
  useEffect(() => {
    const subscription = values$.subscribe(setValue);
    return () => subscription.unsubscribe();
  }, [values$]);
  return value;
}

const indexes = new WeakMap<readonly Friend[], ReadonlyMap<string | undefined, Friend>>();

/** Indexes each list of friends once, since every card asks. */
export function friendWith(device: string | undefined, people: readonly Friend[]): Friend | undefined {
  let index = indexes.get(people);
  if (index === undefined) {
    index = new Map(people.flatMap((friend) => [friend.person, ...friend.devices].map((id) => [id, friend] as const)));
    indexes.set(people, index);
  }
  return index.get(device);
}
