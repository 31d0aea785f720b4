/** Decides what the visitor clicks next. It goes only by what the phones have reported, in any order of clicks. */
export const NAMES = ['Ann', 'Bob', 'Cat'] as const;
export type Name = (typeof NAMES)[number];
export type Thing = 'tent' | 'keys';

export interface Report {
  /** The ids of all offers on the phone. */
  readonly offers: readonly string[];
  /** The phone has sent everything, and has read what the relay held for it. */
  readonly isSettled: boolean;
}

export interface Phone extends Report {
  readonly isOn: boolean;
}

export interface Story {
  /** Names one pass through the story. A phone erases the data of any other. */
  readonly round: string;
  readonly phones: Readonly<Record<Name, Phone>>;
  readonly isSetUp: boolean;
  /** Set once the tent has reached Cat. */
  readonly wasAnnAway?: boolean;
  readonly isOver?: boolean;
}

export interface Hint {
  /** The number of steps that are done, up to 5. */
  readonly done: number;
  readonly text: string;
  /** A phone to switch, or a thing for Ann to offer. Missing while the visitor has to wait. */
  readonly click?: Name | Thing;
}

export const FIRST_OFFERS = { Ann: ['ladder', 'drill'], Bob: ['bike'], Cat: ['guitar'] } as const;

export function newStory(round: string): Story {
  const phone = { isOn: true, isSettled: false, offers: [] };
  return { round, phones: { Ann: phone, Bob: phone, Cat: phone }, isSetUp: false };
}

const has = ({ offers }: Phone, ...things: string[]): boolean => things.every((thing) => offers.includes(thing));

export function withPhone(story: Story, name: Name, change: Partial<Phone>): Story {
  const phones = { ...story.phones, [name]: { ...story.phones[name], ...change } };
  const { Ann, Bob, Cat } = phones;
  const first = Object.values(FIRST_OFFERS).flat();
  const isSetUp = story.isSetUp || [Ann, Bob, Cat].every((phone) => phone.isSettled && has(phone, ...first));
  const isOver = story.isOver || (Cat.isOn && Cat.isSettled && has(Cat, 'tent') && has(Bob, 'keys'));
  return { ...story, phones, isSetUp, isOver, ...(has(Cat, 'tent') && { wasAnnAway: story.wasAnnAway ?? !Ann.isOn }) };
}

export function hintOf(story: Story): Hint {
  const { Ann, Bob, Cat } = story.phones;
  if (!story.isSetUp) return { done: 0, text: 'The phones are making their keys, and becoming friends …' };
  if (story.isOver) return { done: 5, text: '' };
  if (!has(Ann, 'tent') && Cat.isOn)
    return { done: 0, text: 'Start here. Cat will be away while Ann offers two more things.', click: 'Cat' };
  if (!has(Ann, 'tent', 'keys') || !has(Bob, 'tent', 'keys')) return hintForOffers(Ann, Bob);
  if (Ann.isOn) return { done: 3, text: 'Bob has both offers. Ann leaves before Cat comes back.', click: 'Ann' };
  if (!Cat.isOn) return { done: 4, text: 'Which of the two offers will she get?', click: 'Cat' };
  if (!Bob.isOn && !Bob.isSettled) return { done: 4, text: 'Bob left before he had passed it on.', click: 'Bob' };
  return { done: 4, text: 'Cat’s phone is catching up …' };
}

function hintForOffers(ann: Phone, bob: Phone): Hint {
  const done = has(ann, 'tent') ? 2 : 1;
  const hasOffered = has(ann, 'tent', 'keys');
  if (!ann.isOn && !(hasOffered && ann.isSettled)) return { done, text: 'Ann’s phone has to send it.', click: 'Ann' };
  if (!has(ann, 'tent')) return { done, text: 'It is for her friends, and for their friends.', click: 'tent' };
  if (!hasOffered) return { done, text: 'They are private: only for her own friends.', click: 'keys' };
  if (!bob.isOn) return { done, text: 'Ann’s offers wait for Bob, her only friend.', click: 'Bob' };
  return { done, text: 'They are on their way to Bob …' };
}
