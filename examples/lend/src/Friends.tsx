import { useEffect, useState } from 'react';
import { InviteSheet, PasteSheet } from './Invites.tsx';
import { addLabel, block, blocked, part, removeLabel, unblock, useSending, type Friend } from './lend.ts';
import { Empty, friendWith, Icon, Sheet, useAction } from './parts.tsx';

const LABELS = ['Family', 'Neighbours', 'Work'];

const nameOf = ({ name }: Friend) => name ?? 'New friend';

function noteOf({ name, isBlocked, isMutual, lists }: Friend): string {
  if (isBlocked) return 'Blocked';
  if (isMutual) return lists.join(', ');
  return name === undefined ? 'Waiting for their answer' : 'Does not list you as a friend';
}

interface Props {
  name: string;
  people: readonly Friend[];
  accept: (link: string) => void;
}

export function Friends({ name, people, accept }: Props) {
  const [sheet, setSheet] = useState<string>();
  const shown = people.find(({ person }) => person === sheet);
  const sorted = people.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)));
  const { unanswered } = useSending();
  const close = () => setSheet(undefined);
  return (
    <>
      <div className="actions">
        <button className="main" onClick={() => setSheet('invite')}>
          <Icon name="plus" />
          Invite
        </button>
        <button onClick={() => setSheet('paste')}>I have a link</button>
      </div>
      {unanswered !== undefined && (
        <p className="notice">
          Some friends have not answered this device yet. If one of them has a new phone too, send them a new invite.
        </p>
      )}
      {people.length === 0 ? (
        <Empty icon="people" title="Start with one friend">
          Offers travel from friend to friend, so one is enough to see many.
        </Empty>
      ) : (
        <ul className="list">
          {sorted.map((friend) => (
            <li key={friend.person}>
              <button className="entry" onClick={() => setSheet(friend.person)}>
                <span className="initial" aria-hidden data-letter={/\p{L}/u.exec(nameOf(friend))?.[0].toUpperCase()} />
                <span className="grow">
                  <b>{nameOf(friend)}</b>
                  <span className="faint">{noteOf(friend)}</span>
                </span>
              </button>
            </li>
          ))}
        </ul>
      )}
      <BlockedStrangers people={people} />
      {sheet === 'invite' && <InviteSheet name={name} onClose={close} />}
      {sheet === 'paste' && <PasteSheet accept={accept} onClose={close} />}
      {shown && (
        <Sheet title={nameOf(shown)} onClose={close}>
          <Details friend={shown} />
        </Sheet>
      )}
    </>
  );
}

function Details({ friend: { id, lists, isBlocked } }: { friend: Friend }) {
  const { act, problem } = useAction();
  const [isSure, setSure] = useState(false);
  return (
    <>
      <fieldset>
        <legend>Labels</legend>
        <div className="list">
          {LABELS.map((label) => (
            <label key={label} className="choice">
              <input
                type="checkbox"
                checked={lists.includes(label)}
                onChange={act(() => (lists.includes(label) ? removeLabel : addLabel)(id, label))}
              />
              {label}
            </label>
          ))}
        </div>
      </fieldset>
      <p className="faint">
        You can keep an offer within one label. Friends who get it can tell which label it is for.
      </p>
      {problem}
      <div className="actions">
        <button onClick={act(() => (isBlocked ? unblock : block)(id))}>{isBlocked ? 'Unblock' : 'Block'}</button>
        <button className="bad" onClick={isSure ? act(() => part(id)) : () => setSure(true)}>
          {isSure ? 'Really remove?' : 'Remove friend'}
        </button>
      </div>
    </>
  );
}

/** A blocked friend stands in the list of friends. The others have no name to show. */
function BlockedStrangers({ people }: { people: readonly Friend[] }) {
  const [all, setAll] = useState<Friend['devices']>([]);
  const { act, problem } = useAction();
  const read = async () => setAll(await blocked());
  useEffect(() => act(read)(), []);
  const strangers = all.filter((id) => friendWith(id, people) === undefined);
  return (
    <>
      {strangers.length > 0 && (
        <button onClick={act(() => Promise.all(strangers.map(unblock)).then(read))}>
          Unblock {strangers.length === 1 ? 'one person' : `${strangers.length} people`}
        </button>
      )}
      {problem}
    </>
  );
}
