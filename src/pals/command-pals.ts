/** Sends commands to the running pals agent, and converts its refusals to errors. */
import type { Observable } from 'rxjs';
import type { MarkedData } from '../base/agent.ts';
import { HearsayError } from '../base/errors.ts';
import type { NodeLimits } from '../base/limits.ts';
import { MAX_BLOCKED } from './block-list.ts';
import { MAX_LISTS_PER_PAL } from './core/labels.ts';
import { COMMAND, type PalsCommand } from './messages.ts';

/** The calls on the running `pals` agent. An `App` satisfies it. */
export interface PalsCommandPort {
  /** @throws HearsayError `HEARSAY_REFUSED` if the agent refuses the poke. The error's `value` says why */
  poke(mark: string, data: unknown): Promise<void>;
  peek(path: string): unknown;
  watch(path: string): Observable<MarkedData>;
  readonly changed$?: Observable<void>;
}

/** Pokes the pals agent with a command. @throws HearsayError `HEARSAY_OVERLOADED` past a limit, `HEARSAY_REFUSED` */
export async function commandPals(app: PalsCommandPort, command: PalsCommand, { maxPals }: NodeLimits): Promise<void> {
  try {
    await app.poke(COMMAND, command);
  } catch (cause) {
    const value = (cause as HearsayError).code === 'HEARSAY_REFUSED' ? (cause as HearsayError).value : undefined;
    const overloaded = (field: string, message: string): HearsayError =>
      new HearsayError('HEARSAY_OVERLOADED', { field, message, value, cause });
    if (value === 'full')
      throw overloaded(
        'meet',
        `There is no room for another pal. Drop some, or raise \`limits.maxPals\` (${maxPals}).`,
      );
    if (value === 'too-many-lists') throw overloaded('lists', `A pal can be on at most ${MAX_LISTS_PER_PAL} lists.`);
    if (value === 'too-many-blocked')
      throw overloaded('block', `At most ${MAX_BLOCKED} devices can be blocked. Unblock some.`);
    throw cause;
  }
}
