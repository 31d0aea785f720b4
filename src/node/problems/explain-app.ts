/** Gathers what `app.explain()` and `hearsay explain` show. Loaded on demand. */
import type { Explanation } from '../../base/delivery-trace-types.ts';
import { HALF_ID_BYTES, type PeerId } from '../../base/ids.ts';
import type { PalsHandle } from '../../pals/pals-handle.ts';
import type { Host } from '../../runtime/host/host.ts';
import { LATEST_PEEK } from '../../wrapper/saved/peek-paths.ts';
import { friendName } from '../control/friend-display-name.ts';
import type { Problem } from './problem.ts';
import { linesOf, linesWithoutMessage, sentenceOf, type NamedExplanation } from './sentences.ts';

export { sentenceOf };

export interface ExplainAppPort {
  readonly our: PeerId;
  readonly host: Host;
  readonly problems: { of(app: string): readonly Problem[] };
  /** All pals and connected peers, each with whether it is connected. */
  peers(): ReadonlyMap<PeerId, boolean>;
  people: PalsHandle['people'];
  /** Waits for the app's queued events, for a bounded time. */
  settled(): Promise<void>;
}

interface ExplainedApp {
  readonly name: string;
  readonly port: ExplainAppPort;
  peek(path: string): unknown;
  explanationOf(id: string): Explanation | undefined;
}

/** @param given the message's id, or `undefined` for the latest that the app has published or received */
export function namedExplanation(app: ExplainedApp, given?: string): NamedExplanation | undefined {
  const { name, port } = app;
  const rumors = port.host.rumors(name);
  if (rumors === undefined) return undefined;
  // The log lacks a message that waits for a proxy or is for some friends alone, but it survives a restart.
  const ids = given === undefined ? [app.peek(LATEST_PEEK) as string | undefined, rumors.latest] : [given];
  for (const id of ids) {
    const found = id === undefined ? undefined : app.explanationOf(id);
    if (id === undefined || found === undefined) continue;
    const peers = found.peers.map((one) => {
      const called = friendName(port, one.peer);
      return called === undefined ? one : { ...one, name: called };
    });
    return {
      id: given ?? id.slice(0, 2 * HALF_ID_BYTES),
      ...found,
      isOurs: found.from === port.our,
      peers,
      hasOutbox: rumors.outbox !== undefined,
      problems: port.problems.of(name).map(sentenceOf),
    };
  }
  return undefined;
}

export function explainLatest(app: ExplainedApp): string {
  const { name, port } = app;
  const found = namedExplanation(app);
  const isInGroup = port.host.rumors(name) === undefined;
  return (found === undefined ? linesWithoutMessage(isInGroup, port.problems.of(name)) : linesOf(found)).join('\n');
}
