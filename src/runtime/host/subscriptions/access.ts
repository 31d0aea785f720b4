/**
 * Which pokes and paths of an agent are open to peers, and the reasons that peers see for a refusal.
 */
import type { Agent } from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';

/** A path also opens all paths below it. */
export interface Access {
  readonly pokes: readonly string[];
  readonly paths: readonly string[];
  /** Larger pokes are refused unread. */
  readonly maxPokeBytes: number;
}

/** Every node runs these, so their answers reveal nothing. */
const ALWAYS_RUNNING: readonly string[] = ['carrier', 'pals'];
/** The longest poke to one of them has about 130 bytes. */
const MAX_OWN_POKE_BYTES = 256;
/** Reasons that would reveal that an agent runs. */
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
 * The reason that a peer gets to see. Strangers cannot tell a running agent from one that does not run, unless the
 * agent gives reasons of its own.
 */
export function refusalFor(isPal: boolean, agent: string, refused: string | undefined): string | undefined {
  if (refused === undefined || isPal || ALWAYS_RUNNING.includes(agent)) return refused;
  return REVEALING.includes(refused) || refused.startsWith('bad-payload') ? 'forbidden' : refused;
}
