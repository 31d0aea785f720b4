/** The chat's commands about roles, and its notices when roles change. */
import type { Person } from '../../../extensions/groups/group-types.ts';
import type { ChatGroup, ChatPeople } from '../../../extensions/control/cli-chat-backend.ts';
import {
  followText,
  handOverText,
  invitersText,
  NO_OWNER,
  proposalText,
  roleText,
  TAKE_OVER,
  unheardOwnerText,
  unheardReaderText,
  UPGRADE,
  UPGRADED,
} from '../../web/role-wording.ts';
import { ID_DIGITS, findPerson } from './find-person.ts';

export const ROLE_COMMANDS =
  '/admin NAME, /member NAME, /reader NAME, /owner NAME, /inviters admins, /inviters members, /takeover and /follow NAME';
const AGAIN = 'To go ahead, type the same again.';

export class RoleCommands {
  readonly #group: Pick<ChatGroup, 'change'>;
  /** The latest members and roles; `undefined` until the first update. */
  #last: ChatPeople | undefined;
  /** The command that awaits confirmation. The user confirms by typing the same command again. */
  #asked: string | undefined;

  constructor(group: Pick<ChatGroup, 'change'>) {
    this.#group = group;
  }

  get hasRoles(): boolean {
    return this.#last?.roles !== undefined;
  }

  /** Drops the pending confirmation, because the user typed something else. */
  cancelConfirmation(): void {
    this.#asked = undefined;
  }

  /** @returns notices for the user about the changes since the last update */
  update(now: ChatPeople): readonly string[] {
    const [before, { people, roles }] = [this.#last, now];
    this.#last = now;
    if (roles === undefined) return [];
    const isNews = ({ id, me, role }: Person): boolean => {
      // At the start, the only notice is that the user is a reader.
      if (before === undefined) return me && role === 'reader';
      return role !== (before.people.find((one) => one.id === id)?.role ?? role);
    };
    const isOpen = (id: string): boolean => before?.roles?.proposals.some(({ person }) => person === id) === true;
    const proposals = roles.proposals.filter(({ person }) => !isOpen(person));
    return [
      ...(before !== undefined && before.roles === undefined ? [UPGRADED] : []),
      ...people.filter(isNews).map((person) => `${roleText(person)}.`),
      ...(roles.inviters === (before?.roles ?? roles).inviters ? [] : [invitersText(roles.inviters)]),
      ...proposals.map((one) => `${proposalText(one)} If you agree, type /follow ${one.person.slice(0, ID_DIGITS)}`),
    ];
  }

  /** @returns the reply to the user: empty if a notice will follow, `undefined` if the command is not this class's */
  async run(command: string, about: string): Promise<string | undefined> {
    const [asked, people] = [this.#asked, this.#last?.people ?? []];
    this.#asked = undefined;
    if (command === 'who') return this.#list();
    if (command === 'inviters') return this.#setInviters(about.trim());
    if (command === 'takeover') return this.#changeOwner(asked, TAKE_OVER);
    if (command === 'upgrade') return this.#upgrade(asked === command);
    const isRole = command === 'admin' || command === 'member' || command === 'reader';
    if (!isRole && command !== 'owner' && command !== 'follow') return undefined;
    const found = findPerson(people, about.trim(), command === 'follow');
    if (typeof found === 'string') return found;
    const { id: person, name, role } = found;
    if (command === 'owner') return this.#changeOwner(asked, handOverText(name), person);
    const isSure = asked === command + person;
    if (isRole) {
      const away = await this.#group.change({ type: 'role', person, role: command, now: isSure });
      if (away.length > 0) return this.#ask(command + person, unheardReaderText(name, away));
      return role === command ? `${roleText(found)} already.` : '';
    }
    if (!isSure && this.hasRoles) return this.#ask(command + person, followText(name));
    await this.#group.change({ type: 'follow', person });
    return '';
  }

  /**
   * Hands the group over to `person`, or takes it over if there is none. It asks first, and once more if members are
   * offline who may know of other roles.
   * @param asked the command that awaited confirmation
   */
  async #changeOwner(asked: string | undefined, warning: string, person?: string): Promise<string> {
    const about = person === undefined ? 'takeover' : `owner${person}`;
    const now = asked === `${about} now`;
    if (asked !== about && !now && this.hasRoles) return this.#ask(about, warning);
    const away = await this.#group.change(
      person === undefined ? { type: 'take-over', now } : { type: 'hand-over', person, now },
    );
    if (away.length > 0) return this.#ask(`${about} now`, unheardOwnerText(away));
    return person === undefined ? 'The others are asked whether they agree.' : '';
  }

  async #upgrade(isSure: boolean): Promise<string> {
    if (this.hasRoles) return 'This group is up to date.';
    if (!isSure) return this.#ask('upgrade', UPGRADE);
    await this.#group.change({ type: 'upgrade' });
    return '';
  }

  #list(): string {
    const { people = [], roles } = this.#last ?? {};
    if (roles === undefined) return `In this group: ${people.map(({ name }) => name).join(', ')}.`;
    const owner = people.some(({ role }) => role === 'owner') ? [] : [NO_OWNER];
    const all = people.map((person) => `${roleText(person)}.`);
    return [...all, ...owner, invitersText(roles.inviters), ...roles.proposals.map(proposalText)].join(' ');
  }

  async #setInviters(inviters: string): Promise<string> {
    if (inviters !== 'admins' && inviters !== 'members') return 'Type /inviters admins, or /inviters members.';
    const isSame = this.#last?.roles?.inviters === inviters;
    await this.#group.change({ type: 'inviters', inviters });
    return isSame ? invitersText(inviters) : '';
  }

  #ask(about: string, warning: string): string {
    this.#asked = about;
    return `${warning} ${AGAIN}`;
  }
}
