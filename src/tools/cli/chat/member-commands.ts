/** The chat's commands about members: `/mute`, `/unmute`, `/remove`, `/unfriend` and `/leave`. */
import type { Person } from '../../../extensions/groups/group-types.ts';
import type { ChatGroup } from '../../../extensions/control/cli-chat-backend.ts';
import { unheardText, unsentText } from '../../web/group-event-wording.ts';
import { findPerson } from './find-person.ts';

const NO_SUCCESSOR = 'Nobody would own the group. Who should own it after you? To choose, type /leave with a name. ';

interface Question {
  readonly about: string;
  /** Whether the user has also been told what may be lost. */
  readonly isWarned: boolean;
}

export class MemberCommands {
  /** True from the moment at which the user has confirmed `/leave`. */
  isLeaving = false;
  readonly #group: Pick<ChatGroup, 'name' | 'change'>;
  /** The command that awaits confirmation. The user confirms by typing the same command again. */
  #asked: Question | undefined;

  constructor(group: Pick<ChatGroup, 'name' | 'change'>) {
    this.#group = group;
  }

  /** Drops the pending confirmation, because the user typed something else. */
  cancelConfirmation(): void {
    this.#asked = undefined;
  }

  /** @returns the reply to the user; `undefined` if the command is not one of this class's */
  async run(command: string, about: string, people: readonly Person[]): Promise<string | undefined> {
    const asked = this.#asked;
    this.#asked = undefined;
    if (command === 'leave') return this.#leave(asked, about.trim(), people);
    if (command !== 'mute' && command !== 'unmute' && command !== 'remove' && command !== 'unfriend') return undefined;
    const person = findPerson(people, about.trim());
    if (typeof person === 'string') return person;
    const { id, name } = person;
    if (command === 'remove' || command === 'unfriend')
      return this.#remove(person, asked?.about === command + id ? asked.isWarned : undefined, command);
    await this.#group.change({ type: command, person: id });
    return command === 'mute' ? `What ${name} says is hidden on all your devices.` : `You see again what ${name} says.`;
  }

  /** @param isWarned whether the user was warned of offline members; `undefined` before the first confirmation */
  async #remove({ id, name }: Person, isWarned: boolean | undefined, command: 'remove' | 'unfriend'): Promise<string> {
    const unfriend = command === 'unfriend';
    if (isWarned === undefined) {
      this.#asked = { about: command + id, isWarned: false };
      const friendship = unfriend ? ' Your friendship ends, too.' : ' To also end a friendship, use /unfriend instead.';
      return `${name} keeps what is there, reads nothing new, and needs an invite to come back. To go ahead, type the same again.${friendship}`;
    }
    const away = await this.#group.change({
      type: isWarned ? 'remove-now' : 'remove',
      person: id,
      ...(unfriend && { unfriend }),
    });
    if (away.length === 0) return `${name} is out.`;
    this.#asked = { about: command + id, isWarned: true };
    return `${unheardText(name, away)} To do it anyway, type the same again.`;
  }

  /** @param typed the successor's name, if the user is the owner */
  async #leave(asked: Question | undefined, typed: string, people: readonly Person[]): Promise<string> {
    const isOwner = people.length > 1 && people.some(({ me, role }) => me && role === 'owner');
    const heir = !isOwner || typed === '' || typed === 'nobody' ? undefined : findPerson(people, typed);
    if (typeof heir === 'string') return heir;
    const successor = heir?.id;
    const about = `leave ${isOwner ? (successor ?? typed) : ''}`;
    if (asked?.about !== about) {
      this.#asked = { about, isWarned: false };
      const owner = heir === undefined ? NO_SUCCESSOR : `${heir.name} would own the group. `;
      const [next, again] = [isOwner ? owner : '', isOwner && typed !== '' ? 'the same' : '/leave'];
      return `${next}All your devices would lose "${this.#group.name}" for good, with what you wrote on them that has not arrived here. To go ahead, type ${again} again. Ctrl-C only ends this chat.`;
    }
    this.isLeaving = true;
    const unsent = await this.#group
      .change({ type: 'leave', ...(asked.isWarned && { force: true }), ...(successor !== undefined && { successor }) })
      .catch((error: unknown) => {
        this.isLeaving = false;
        throw error;
      });
    if (unsent.length === 0) return `You have left "${this.#group.name}".`;
    this.isLeaving = false;
    this.#asked = { about, isWarned: true };
    return `${unsentText(unsent)} To do it anyway, type the same again.`;
  }
}
