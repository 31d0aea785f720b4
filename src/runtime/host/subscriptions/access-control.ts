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

/**
 * The built-in agents that every node runs (`carrier` handles relay reservations). Their refusal reasons need no hiding
 * from peers, since they cannot reveal which apps a node runs.
 */
const ALWAYS_RUNNING: readonly string[] = ['carrier', 'pals'];
/**
 * The size limit of a peer's poke to a built-in agent that every node runs, such as `pals`. The longest valid one has
 * about 130 bytes.
 */
const MAX_OWN_POKE_BYTES = 256;
/**
 * The reasons for refusing a poke or a subscription from which a peer could tell that this node runs the requested
 * agent. To hide which apps the node runs, a peer that is not a pal is given the reason `forbidden` instead.
 */
const REVEALING: readonly string[] = ['failed', 'gossip-forbidden', 'gossip-rejected', 'not-open', 'overloaded'];

/**
 * Reads an agent's field `open`, which lists the marks that peers may poke and the paths that they may watch.
 * @throws HearsayError `HEARSAY_BAD_CONFIG` if these are not lists of strings
 */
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
 * The refusal reason that is sent to a peer. For a peer that is not a pal, reasons that come from the runtime, such as
 * `overloaded`, become `forbidden`, so that the peer cannot tell whether the agent runs. Reasons that the agent itself
 * gave pass unchanged.
 */
export function refusalFor(isPal: boolean, agent: string, refused: string | undefined): string | undefined {
  if (refused === undefined || isPal || ALWAYS_RUNNING.includes(agent)) return refused;
  return REVEALING.includes(refused) || refused.startsWith('bad-payload') ? 'forbidden' : refused;
}
