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
  /** Two phones were on together while the tent was on its way to Cat. */
  readonly hasOverlapped?: boolean;
  readonly isOver?: boolean;
}

export interface Hint {
  /** The number of steps that are done, up to 5. */
  readonly done: number;
  readonly text: string;
  /** The only phone to be on next, or a thing for Ann to offer. Missing while the visitor has to wait. */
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
  const isOnItsWay = has(Ann, 'tent') && !has(story.phones.Cat, 'tent');
  const hasOverlapped = story.hasOverlapped || (isOnItsWay && [Ann, Bob, Cat].filter(({ isOn }) => isOn).length > 1);
  return { ...story, phones, isSetUp, isOver, hasOverlapped };
}

export function hintOf(story: Story): Hint {
  const { Ann, Bob, Cat } = story.phones;
  if (!story.isSetUp) return { done: 0, text: 'The phones are making their keys, and becoming friends …' };
  if (story.isOver) return { done: 5, text: '' };
  if (!has(Ann, 'tent') && (Bob.isOn || Cat.isOn))
    return { done: 0, text: 'Start here. From now on, only one phone is online at a time.', click: 'Ann' };
  if (!has(Bob, 'tent', 'keys')) return hintForOffers(Ann, Bob);
  if (!Bob.isSettled)
    return Bob.isOn
      ? { done: 3, text: 'Bob’s phone is passing on what it may …' }
      : { done: 3, text: 'Bob left before he had passed it on.', click: 'Bob' };
  if (!Cat.isOn) return { done: 4, text: 'Bob has both offers. Which of them will Cat get?', click: 'Cat' };
  return { done: 4, text: 'Cat’s phone is catching up …' };
}

function hintForOffers(ann: Phone, bob: Phone): Hint {
  const done = has(ann, 'tent') ? 2 : 1;
  if (has(ann, 'tent', 'keys') && ann.isSettled)
    return bob.isOn
      ? { done: 3, text: 'Bob’s phone is catching up …' }
      : { done: 3, text: 'Both offers wait at the relay for Bob, her only friend.', click: 'Bob' };
  if (!ann.isOn) return { done, text: 'Ann’s phone has to send it.', click: 'Ann' };
  if (!has(ann, 'tent')) return { done, text: 'It is for her friends, and for their friends.', click: 'tent' };
  if (!has(ann, 'keys')) return { done, text: 'They are private: only for her own friends.', click: 'keys' };
  return { done, text: 'They are on their way to the relay …' };
}
