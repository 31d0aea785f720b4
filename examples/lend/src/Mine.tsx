import { useCallback, useState } from 'react';
import { answerOf, AudienceField, firstChoice } from './Audience.tsx';
import { Cards } from './Cards.tsx';
import { config$, publish, useOffers, withdraw, type Friend, type GossipConfig, type Offer } from './lend.ts';
import { Empty, Icon, Photo, Sheet, useAction, useLatest } from './parts.tsx';
import { shrink } from './photo.ts';

type Draft = Offer['data'];

let days: Intl.DateTimeFormat | undefined;

function until({ expiresAt }: Offer): string {
  days ??= new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric' });
  return `Until ${days.format(expiresAt)}`;
}

export function Mine({ name, people }: { name: string; people: readonly Friend[] }) {
  const offers = useOffers().filter(({ isMine }) => isMine);
  const [draft, setDraft] = useState<Draft>();
  const config = useLatest(config$);
  const saved = offers.find(({ data }) => data.id === draft?.id);
  const open = useCallback(({ data }: Offer) => setDraft(data), []);
  const close = () => setDraft(undefined);
  const begin = () => {
    const id = crypto.getRandomValues(new Uint32Array(2)).join('-');
    setDraft({ id, name, what: '', note: '', isTaken: false });
  };
  return (
    <>
      <button className="main" onClick={begin}>
        <Icon name="plus" />
        Offer something
      </button>
      {offers.length === 0 ? (
        <Empty icon="box" title="What could you lend?">
          A drill, a tent, a cake tin: anything that mostly sits on a shelf.
        </Empty>
      ) : (
        <Cards offers={offers} caption={until} tag={answerOf} open={open} />
      )}
      {draft && config && (
        <Sheet title={saved ? 'Your offer' : 'Offer something'} onClose={close}>
          <Editor first={draft} saved={saved} config={config} people={people} close={close} />
        </Sheet>
      )}
    </>
  );
}

interface EditorProps {
  first: Draft;
  saved: Offer | undefined;
  config: GossipConfig;
  people: readonly Friend[];
  close: () => void;
}

function Editor({ first, saved, config, people, close }: EditorProps) {
  const isNew = saved === undefined;
  const [draft, setDraft] = useState<Draft>(isNew ? { ...first, for: firstChoice(config) } : first);
  const { act, isBusy, problem } = useAction();
  const change = (part: Partial<Draft>) => setDraft((before) => ({ ...before, ...part }));
  const pick = (file?: File) => file && act(async () => change({ photo: await shrink(file) }))();
  return (
    <form className="stack" onSubmit={act(() => publish(draft).then(close))}>
      <label className="picker">
        <Photo bytes={draft.photo} />
        <span className="tag">{draft.photo ? 'Change the photo' : 'Add a photo'}</span>
        <input className="unseen" type="file" accept="image/*" onChange={({ target }) => pick(target.files?.[0])} />
      </label>
      <label className="field">
        What is it?
        <input
          name="what"
          dir="auto"
          required
          pattern=".*\S.*"
          title="Say what it is."
          maxLength={80}
          value={draft.what}
          onChange={({ target }) => change({ what: target.value })}
        />
      </label>
      <label className="field">
        Anything to know?
        <textarea
          dir="auto"
          maxLength={500}
          value={draft.note}
          onChange={({ target }) => change({ note: target.value })}
        />
      </label>
      {!isNew && (
        <label className="choice list">
          <input
            type="checkbox"
            checked={draft.isTaken}
            onChange={({ target }) => change({ isTaken: target.checked })}
          />
          It is taken for now
        </label>
      )}
      <AudienceField
        config={config}
        people={people}
        saved={saved}
        chosen={draft.for}
        choose={(chosen) => change({ for: chosen })}
      />
      <p className="faint">It shows for 30 days from when you save it.</p>
      {problem}
      <div className="actions">
        {!isNew && (
          <button type="button" className="bad" disabled={isBusy} onClick={act(() => withdraw(draft.id).then(close))}>
            Withdraw
          </button>
        )}
        <button className="main" disabled={isBusy}>
          {isNew ? 'Offer it' : 'Save'}
        </button>
      </div>
    </form>
  );
}
