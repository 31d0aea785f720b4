/** Access control for agents: which pokes and paths are open to peers, and which refusal reasons peers see. */
import type { Agent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';

/** The marks and paths of an agent that peers may use. A path also opens all paths below it. */
export interface Access {
  readonly pokes: readonly string[];
  readonly paths: readonly string[];
  /** The size in bytes above which a poke is refused without being decoded. */
  readonly maxPokeBytes: number;
}

/** The agents that every node runs, so their refusals reveal nothing. */
const ALWAYS_RUNNING: readonly string[] = ['carrier', 'pals'];
/**
 * The size limit of a peer's poke to a built-in agent that every node runs, such as `pals`. The longest valid one has
 * about 130 bytes.
 */
const MAX_OWN_POKE_BYTES = 256;
/** Refusal reasons that would reveal that an agent runs. A peer that is not a pal gets `forbidden` instead. */
const REVEALING: readonly string[] = ['failed', 'gossip-forbidden', 'gossip-rejected', 'not-open', 'overloaded'];

/** @throws HearsayError `HEARSAY_BAD_CONFIG` if `open` does not hold lists of strings */
export function accessOf(name: string, { open }: Agent): Access {
  const lists = { pokes: open?.pokes ?? [], paths: open?.paths ?? [] };
  for (const [field, list] of Object.entries(lists)) {
    const holds = Array.isArray(list) && list.every((each) => typeof each === 'string');
    if (!holds)
      throw new HearsayError('HEARSAY_BAD_CONFIG', {
        field: `${name}.open.${field}`,
        rule: 'to be a list of strings',
        value: list,
      });
  }
  return {
    pokes: [...lists.pokes],
    paths: [...lists.paths],
    maxPokeBytes: ALWAYS_RUNNING.includes(name) ? MAX_OWN_POKE_BYTES : Infinity,
  };
}

export function isOpenPath({ paths }: Access, path: string): boolean {
  return paths.some((open) => path === open || path.startsWith(`${open}/`));
}

/**
 * The refusal reason that is sent to a peer. Strangers cannot tell a running agent from one that does not run, unless
 * the agent gives reasons of its own.
 */
export function refusalFor(isPal: boolean, agent: string, refused: string | undefined): string | undefined {
  if (refused === undefined || isPal || ALWAYS_RUNNING.includes(agent)) return refused;
  return REVEALING.includes(refused) || refused.startsWith('bad-payload') ? 'forbidden' : refused;
}
