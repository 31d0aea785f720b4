/** Checks that each rumor and each reply arrives once, by the apps' handlers and lists. Friendships do not change. */
import type { LastVisit } from './settle.ts';
import type { Town } from './town.ts';
import type { Visitor } from './visitor.ts';

interface Sent {
  readonly by: Visitor;
  /** Its call has resolved. */
  readonly isSaved: boolean;
}

type Rumor = Sent & { readonly hops: number | undefined };
/** `to` is a person. */
type Word = Sent & { readonly to: string };
type Visits = ReadonlyMap<Visitor, LastVisit>;

export class TalkChecker {
  /** By their texts. */
  readonly rumors = new Map<string, Rumor>();
  readonly words = new Map<string, Word>();
  readonly blocks: { readonly by: Visitor; readonly signer: Visitor }[] = [];
  readonly #town: Town;

  constructor(town: Town) {
    this.#town = town;
  }

  handled(device: Visitor, text: string, times: number): void {
    const town = this.#town;
    const rumor = this.rumors.get(text);
    const word = this.words.get(text);
    const says = `${device.label} handles "${text}"`;
    // There, the disk does not say whose a held rumor is.
    const mayReturn = town.passing?.pass === 'stem' && town.passing.passWaitMs === undefined;
    if (times > 1 || (rumor?.by === device && !mayReturn)) town.broke('no-repeat', `${says}, which it has had`);
    if (rumor?.hops === 1 && !town.areClose(rumor.by, device)) town.broke('audience', `${says} of a stranger`);
    if (word !== undefined && word.to !== device.person) town.broke('private', says);
    if (this.blocks.some(({ by, signer }) => by === device && signer === word?.by))
      town.broke('blocks', `${says} of a device that it has blocked`);
  }

  expectSettled(visits: Visits): void {
    // Beside direct replies, rumors only use up the quota.
    if (this.#town.passing !== undefined)
      for (const [text, rumor] of this.rumors) this.#expectRumor(text, rumor, visits);
    for (const [text, word] of this.words) this.#expectWord(text, word, visits);
  }

  /** Hops count from whoever publishes it, so only the author's friends are sure to get it. */
  #expectRumor(text: string, { by, isSaved }: Rumor, visits: Visits): void {
    for (const [device, { handled }] of isSaved ? visits : []) {
      if (device === by || !this.#town.areClose(by, device)) continue;
      this.#town.count('due.rumor');
      if (!handled.has(text)) this.#town.broke('no-loss', `${device.label} lacks "${text}" of ${by.label}`);
    }
  }

  #expectWord(text: string, word: Word, visits: Visits): void {
    const town = this.#town;
    const copiesAt = (device: Visitor) => visits.get(device)!.replies.filter(({ data }) => data.text === text);
    const state = copiesAt(word.by)[0]?.state;
    const isBlocked = this.blocks.some(({ by, signer }) => by.person === word.to && signer === word.by);
    for (const [device, { handled }] of visits) {
      const { length } = copiesAt(device);
      const says = `${device.label} lists "${text}" of ${word.by.label} ${length} times`;
      if (length > 1) town.broke('no-repeat', says);
      if (length > 0 && ![word.to, word.by.person].includes(device.person)) town.broke('private', says);
      if (device.person !== word.to) continue;
      if (isBlocked) town.count('due.block');
      if (isBlocked && length > 0) town.broke('blocks', says);
      if (!this.#isDue(word, state, device)) continue;
      town.count('due.word');
      if (length === 0 || !handled.has(text))
        town.broke(
          'answers-reach',
          `${says}, has ${handled.has(text) ? '' : 'not '}handled it, and its state is ${state}`,
        );
    }
  }

  #isDue({ by, to, isSaved }: Word, state: string | undefined, reader: Visitor): boolean {
    const ends = [by.person, to];
    if (this.blocks.some((block) => ends.includes(block.by.person) && ends.includes(block.signer.person))) return false;
    if (by.isFull && state === 'waiting') return (this.#town.count('due.told'), false);
    // The device that has got it may have no room to hand it on.
    const hasFullSibling = this.#town.visitors.some((one) => one !== reader && one.person === to && one.isFull);
    return (isSaved || state !== undefined) && !hasFullSibling;
  }
}
