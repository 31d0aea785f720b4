/** Faults of presence, private lines and requests that the search of reach must find. */
import type { Mutant } from './mutants.ts';

const ROOM = '../wrapper/room';

export const MEMBER_MUTANTS: Readonly<Record<string, Mutant>> = {
  'stale-value': {
    fault: "a member's new value travels only with a new link state",
    changes: [[`${ROOM}/roster.ts`, 'isNewer(value, hasValue)', 'hasValue === undefined']],
    plan: 'roomOfHomes',
  },
  'whole-addresses': {
    fault: 'each member gets the private addresses of the others',
    changes: [[`${ROOM}/presence.ts`, 'this.#contacts.mayRead(peer, id, wholeAddress)', 'true']],
    plan: 'roomOfHomes',
  },
  'untold-loss': {
    fault: 'a private line is given up without a word',
    changes: [[`${ROOM}/line-sender.ts`, 'lines.length === 0', 'true']],
    plan: 'roomOfHomes',
  },
  'crossed-close': {
    fault: 'a request fails that crosses the close of an idle link',
    changes: [['../transport/links/link-effect-runner.ts', 'reason === UNNEEDED', 'false']],
    plan: 'roomOfHomes',
  },
};
