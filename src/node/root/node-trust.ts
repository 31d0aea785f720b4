/** Answers the apps' questions about trust, from the pals agent and from what the extensions know of devices. */
import type { Trust } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { PALS } from '../../pals/messages.ts';
import type { PeopleLookup } from '../../pals/pals-api.ts';
import { palsView } from '../../pals/pals-view.ts';
import { trustOf } from '../../pals/trust-of.ts';
import type { Host } from '../../runtime/host/host.ts';
import type { ExtensionsPart } from './extensions-part.ts';

/** The host and the part are made later, since they need the trust. */
interface NodeTrustPort {
  readonly known: PeopleLookup;
  readonly host: () => Host;
  readonly part: () => ExtensionsPart;
}

export function nodeTrust({ known, host, part }: NodeTrustPort): Trust {
  const peek = (path: string): unknown => host().peek(PALS, path);
  return {
    ...trustOf(peek, known, () => host().agent(PALS)?.runner.savedStamp),
    listed: (list) => palsView(peek)(`/${list}`),
    isRemoved: (peer) => part().isRemoved(peer),
    revoked: () => part().revoked(),
    isCutOff: () => part().isCutOff === true,
    isUnconfirmed: () => part().isUnconfirmed === true,
    // Nobody is presumed while the pals agent is not running.
    hasAddedUser: (peer) => palsView(peek)('/revision') !== undefined && part().gestures?.hasAddedUser(peer) === true,
    isUnaware: (peer, config) =>
      part().gestures?.isUnaware(peer) === true && !Object.values(config ?? {}).includes('anybody'),
    personOf: (peer) => part().personOf(peer),
    successorsOf: (peer) => part().successorsOf?.(peer),
    restore: () => part().backups?.restore(),
    choicesOf: (agent) => part().choicesOf(agent),
    warnings: () => part().warnings(),
  };
}

/** The name that a pal has sent, which is only its claim. */
export function sentName(host: Host, peer: PeerId): string | undefined {
  return palsView((path) => host.peek(PALS, path))(`/name/${peer}`);
}
