import { useEffect, useState } from 'react';
import { blocked, config$, setReach, unblock, type Friend } from './lend.ts';
import { friendWith, useAction, useLatest } from './parts.tsx';

interface Choice {
  readonly hops: number;
  readonly label?: string;
  readonly title: string;
  readonly note: string;
}

const STEPS: readonly Choice[] = [
  { hops: 1, title: 'My friends', note: 'Only people on your list.' },
  { hops: 2, title: 'Friends of friends', note: 'Your friends pass them on to theirs.' },
  { hops: 3, title: 'One step further', note: 'Those pass them on once more.' },
];

export function Reach({ people }: { people: readonly Friend[] }) {
  const config = useLatest(config$);
  const { act, problem } = useAction();
  const chosen = typeof config?.tell === 'object' ? config.tell.label : undefined;
  const labels = new Set([...people.flatMap(({ lists }) => lists), ...(chosen ? [chosen] : [])].sort());
  const narrow = [...labels].map((label) => ({
    hops: 1,
    label,
    title: `Only ${label}`,
    note: 'Other friends get no offers through you.',
  }));
  return (
    <>
      <fieldset>
        <legend>Who sees what I lend?</legend>
        <div className="list">
          {[...narrow, ...STEPS].map(({ hops, label, title, note }) => (
            <label key={title} className="choice">
              <input
                type="radio"
                name="reach"
                checked={hops === config?.hops && label === chosen}
                onChange={act(() => setReach(hops, label))}
              />
              <span>
                <b>{title}</b>
                <small className="faint">{note}</small>
              </span>
            </label>
          ))}
        </div>
      </fieldset>
      {problem}
      <p className="faint">
        People keep the offers that they already have. To take one back from everybody, withdraw it.
      </p>
      <BlockedStrangers people={people} />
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
