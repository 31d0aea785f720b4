/**
 * One search for people on the LAN, from start to end: dials the people whom the user chooses, has both sides compare a
 * six-digit code, and adds a person as a pal once the user confirms that code. I/O adapter.
 */
import { filter, firstValueFrom, ReplaySubject, Subscription, takeUntil } from 'rxjs';
import { primitives } from '../../base/crypto/index.ts';
import { HearsayError } from '../../base/errors.ts';
import { readHex, type PeerId } from '../../base/ids.ts';
import { nearbyAddress } from '../../transport/address/url-paths.ts';
import { pairingHashes } from './blinded-ids.ts';
import { COMMAND, pairingAgent, NEARBY } from './pairing-agent.ts';
import { Pairing, type PairingInput } from './pairing.ts';
import type { DiscoveredPerson } from './discovery-core.ts';
import type { Greeted, NearbyPerson, NearbyPort } from './nearby-types.ts';

/** A placeholder access key: during a search for people, the LAN listener admits every key. */
const ANY_KEY = '0'.repeat(32);
const NOT_GREETED = 'They have not greeted you. Look for people again.';

interface Waiting {
  resolve(code: string): void;
  reject(error: Error): void;
}

export class PalPairingSession {
  readonly #port: NearbyPort;
  readonly #pairing: Pairing;
  readonly #ended = new ReplaySubject<void>(1);
  readonly #waiting = new Map<PeerId, Waiting>();
  /** Releases the links to greeted people when the search ends. */
  readonly #links = new Subscription();
  #app: Awaited<ReturnType<NearbyPort['run']>> | undefined;

  constructor(port: NearbyPort) {
    this.#port = port;
    this.#pairing = new Pairing(port.id, pairingHashes);
  }

  async begin(): Promise<void> {
    this.#app = await this.#port.run(
      NEARBY,
      pairingAgent(this.#pairing, {
        compare: (peer, code) => this.#waiting.get(peer)?.resolve(code),
        failed: (peer, reason) =>
          this.#waiting.get(peer)?.reject(refused(`The greeting failed: ${reason}. Greet each other again.`, reason)),
      }),
    );
  }

  async end(): Promise<void> {
    this.#ended.next();
    for (const { reject } of this.#waiting.values()) reject(timedOut(NOT_GREETED));
    this.#links.unsubscribe();
    await this.#app?.close();
  }

  person(person: DiscoveredPerson): NearbyPerson {
    return { id: person.id, name: person.name, greet: () => this.#greet(person) };
  }

  async #greet({ host, port }: DiscoveredPerson): Promise<Greeted> {
    const { peer, release } = await this.#port.greet(nearbyAddress(`ws://${host}:${port}`, ANY_KEY));
    // If the search has ended meanwhile, `add` releases the link at once.
    this.#links.add(release);
    if (this.#links.closed) throw timedOut(NOT_GREETED);
    this.#waiting.get(peer)?.reject(refused('You greeted this person again.', 'again'));
    const compared = new Promise<string>((resolve, reject) => this.#waiting.set(peer, { resolve, reject }));
    const nonce = readHex(primitives().randomBytes(16), 0, 16);
    const [code] = await Promise.all([compared, this.#command({ type: 'Greeted', peer, nonce })]);
    return { peer, code, accept: () => this.#accept(peer) };
  }

  async #accept(peer: PeerId): Promise<void> {
    const pals = this.#port.pals();
    const isNew = !pals.targets().includes(peer);
    await this.#command({ type: 'Accepted', peer });
    await pals.meet(peer);
    const near = pals.changes$.pipe(
      filter((change) => change.type === 'near' && change.peer === peer),
      takeUntil(this.#ended),
    );
    if ((await firstValueFrom(near, { defaultValue: undefined })) !== undefined) return;
    if (isNew) await pals.part(peer);
    throw timedOut('They have not accepted you. Look for people again.');
  }

  async #command(input: PairingInput): Promise<void> {
    await this.#app?.poke(COMMAND, input).catch((error: unknown) => {
      if (!(error instanceof HearsayError) || error.value !== 'too-many-tries') throw error;
      throw refused(
        'You greeted three times without accepting anybody. If the digits differed, somebody may be between you. Look for people again in a while.',
        error.value,
      );
    });
  }
}

function refused(message: string, value: unknown): HearsayError {
  return new HearsayError('HEARSAY_REFUSED', { field: 'greet', message, value });
}

function timedOut(message: string): HearsayError {
  return new HearsayError('HEARSAY_TIMEOUT', { field: 'nearby', message });
}
