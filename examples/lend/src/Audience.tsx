/** "Who may see this?": the question in the editor, and the answer on the card. */
import { AUDIENCES, liftLimit, MAX_HOPS, type Audience, type Friend, type GossipConfig, type Offer } from './lend.ts';
import { useAction } from './parts.tsx';

const BY_HOPS = ['Only me', 'My friends', 'Friends of friends', 'One step further'];
const ALL = Object.keys(AUDIENCES) as Audience[];

const titleOf = (labels: readonly string[], hops = 0) =>
  labels.length > 0 ? `Only ${labels.join(' + ')}` : BY_HOPS[hops];
const labelsIn = ({ to = [] }: Pick<Offer, 'to' | 'hops'>) => to.flatMap((one) => ('label' in one ? one.label : []));
const labelsTold = ({ tell }: GossipConfig) => (typeof tell === 'object' ? [tell.label] : []);

/** Asks the item and not its data, since an offer that release 0.7 saved has no `for`. */
export const answerOf = (offer: Offer) => titleOf([...labelsIn(offer), ...(offer.labels ?? [])], offer.hops);

/** Release 0.7 saved one setting for all offers, which stays an upper bound until the user lifts it. */
function isWithin(config: GossipConfig, choice: Audience): boolean {
  const audience = AUDIENCES[choice];
  return audience.hops <= config.hops && labelsTold(config).every((label) => labelsIn(audience).includes(label));
}

/** Friends of friends, or the widest choice that the user's setting allows. */
export const firstChoice = (config: GossipConfig) => ALL.findLast((one) => one !== 'further' && isWithin(config, one));

interface Props {
  config: GossipConfig;
  people: readonly Friend[];
  /** Missing for a new offer. */
  saved: Offer | undefined;
  chosen: Audience | undefined;
  choose: (audience: Audience | undefined) => void;
}

export function AudienceField({ config, people, saved, chosen, choose }: Props) {
  const { act, problem } = useAction();
  const hasReaders = (one: Audience) =>
    labelsIn(AUDIENCES[one]).every((label) => people.some(({ lists }) => lists.includes(label)));
  const choices = ALL.filter(
    (one) => [chosen, saved?.data.for].includes(one) || (isWithin(config, one) && hasReaders(one)),
  );
  const radio = (one: Audience | undefined, title: string | undefined) => (
    <label key={title} className="choice">
      <input type="radio" name="for" required checked={one === chosen} onChange={() => choose(one)} />
      {title}
    </label>
  );
  return (
    <>
      <fieldset>
        <legend>Who may see this?</legend>
        <div className="list">
          {saved && saved.data.for === undefined && radio(undefined, `As before: ${answerOf(saved)}`)}
          {choices.map((one) => radio(one, titleOf(labelsIn(AUDIENCES[one]), AUDIENCES[one].hops)))}
        </div>
      </fieldset>
      {saved && saved.data.for !== chosen && (
        <p className="notice">This makes it a new offer. Its chats so far will say that it is no longer on offer.</p>
      )}
      {(config.hops < MAX_HOPS || labelsTold(config).length > 0) && (
        <>
          <p className="faint">
            You have limited all your offers to “{titleOf(labelsTold(config), config.hops)}”. Without that limit, each
            goes as far as you chose when you made it.
          </p>
          <button type="button" onClick={act(liftLimit)}>
            Lift the limit
          </button>
        </>
      )}
      {problem}
    </>
  );
}
