/** Reads and changes the config of an agent on another node, which must list this node in its option `admins`. */
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import { CONFIG_PATH, GOSSIP_CONFIG_MARK } from '../../marks/reserved-paths.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';

/** The path of the settings of `hearsay up`. */
export const SETTINGS_PATH = '/config';
/** How long to wait for the remote config. It equals the default of `limits.pokeTimeoutMs`. */
const ANSWER_TIMEOUT_MS = 30_000;

export interface RemotePort {
  readonly clock: Clock;
  readonly router: Pick<NetworkLayer['router'], 'watch' | 'poke'>;
  /** The name that an agent has on the wire. */
  topicOf(agent: string): string;
}

/** The result of asking another node for an agent's gossip config: the config, or the reason why it was refused. */
type Answer = { readonly config: unknown } | { readonly refused: string };

/**
 * Reads or changes the gossip config of an agent on another node.
 * @param change the fields to change; `undefined` only reads the config
 * @returns the config, after the change
 * @throws HearsayError `HEARSAY_REFUSED` with the reason: `forbidden` if the peer's option `admins` does not list this
 *   node or the agent is not running, `unreachable`, `bad-config`
 */
export async function remoteConfig(
  port: RemotePort,
  peer: PeerId,
  agent: string,
  change: Readonly<Record<string, unknown>> | undefined,
): Promise<unknown> {
  const topic = port.topicOf(agent);
  if (change !== undefined) {
    const refused = await new Promise<string | undefined>((answer) =>
      port.router.poke(peer, topic, GOSSIP_CONFIG_MARK, encodePayload(change), answer),
    );
    if (refused !== undefined) throw refusal(peer, agent, refused);
  }
  let answer = await read(port, peer, topic, CONFIG_PATH);
  // The settings of `hearsay up` come second, because an app may use that path for something else.
  if ('refused' in answer && answer.refused === 'forbidden') answer = await read(port, peer, topic, SETTINGS_PATH);
  if ('config' in answer) return answer.config;
  throw refusal(peer, agent, answer.refused);
}

/** Watches a path of a peer's agent until its first fact. */
function read({ clock, router }: RemotePort, peer: PeerId, topic: string, path: string): Promise<Answer> {
  return new Promise((resolve) => {
    const end = (answer: Answer): void => {
      cancel();
      watch.end();
      resolve(answer);
    };
    const fail = (refused: string | undefined): void => {
      if (refused !== undefined) end({ refused });
    };
    const cancel = clock.after(ANSWER_TIMEOUT_MS, () => fail('unreachable'));
    const watch = router.watch(peer, topic, path, {
      acked: fail,
      fact: (_mark, payload) => end({ config: dataIn(payload) }),
      rumors: () => undefined,
      lost: () => undefined,
      kicked: fail,
    });
  });
}

function refusal(peer: PeerId, agent: string, reason: string): HearsayError {
  const hint = reason === 'forbidden' ? ' It must be running, and have your node as an --admin.' : '';
  return new HearsayError('HEARSAY_REFUSED', {
    field: 'config',
    message: `Could not use the config of \`${agent}\` on ${peer.slice(0, 8)}: ${reason}.${hint}`,
    value: reason,
  });
}
