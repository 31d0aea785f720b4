/** Reads and changes the config of an agent on another node, which must have this node as an admin. */
import type { Clock } from '../../base/clock.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { dataIn, encodePayload } from '../../marks/payload-cbor-codec.ts';
import type { NetworkLayer } from '../../network/peers/network-layer.ts';
import { CONFIG_PATH } from '../topics/serve-config-to-admins.ts';

/** How long to wait for the remote config. It equals the default of `limits.pokeTimeoutMs`. */
const ANSWER_TIMEOUT_MS = 30_000;

export interface RemotePort {
  readonly clock: Clock;
  readonly router: Pick<NetworkLayer['router'], 'watch' | 'poke'>;
  /** The name that an agent has on the wire. */
  topicOf(agent: string): string;
}

/**
 * Reads or changes the gossip config of an agent on another node.
 * @param change the fields to change; `undefined` only reads the config
 * @returns the config, after the change
 * @throws HearsayError `HEARSAY_REFUSED` with the reason: `forbidden` if this node is no admin or the agent is not
 *   running, `unreachable`, `bad-config`
 */
export async function remoteConfig(
  { clock, router, topicOf }: RemotePort,
  peer: PeerId,
  agent: string,
  change: Readonly<Record<string, unknown>> | undefined,
): Promise<unknown> {
  const topic = topicOf(agent);
  const refused = await new Promise<string | undefined>((answer) =>
    change === undefined ? answer(undefined) : router.poke(peer, topic, 'gossip-config', encodePayload(change), answer),
  );
  if (refused !== undefined) throw refusal(peer, agent, refused);
  return new Promise((resolve, reject) => {
    const end = (): void => {
      cancel();
      watch.end();
    };
    const fail = (reason: string | undefined): void => {
      if (reason === undefined) return;
      end();
      reject(refusal(peer, agent, reason));
    };
    const cancel = clock.after(ANSWER_TIMEOUT_MS, () => fail('unreachable'));
    const watch = router.watch(peer, topic, CONFIG_PATH, {
      acked: fail,
      fact: (_mark, payload) => {
        end();
        resolve(dataIn(payload));
      },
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
