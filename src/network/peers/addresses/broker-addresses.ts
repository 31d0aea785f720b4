/**
 * This node's addresses at the brokers that its transports name. They stay in its address record while a broker is
 * down, so that friends still know them when it is back. I/O adapter.
 */
import { HearsayError } from '../../../base/errors.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import type { Listening } from '../../../transport/transport.ts';

export class BrokerAddresses {
  readonly #brokers: readonly string[];
  readonly #listenings: Listening[] = [];

  constructor(brokers: readonly string[]) {
    this.#brokers = brokers;
  }

  get all(): readonly string[] {
    return this.#listenings.map(({ address }) => address);
  }

  /** Leaves out the addresses at brokers that are down. */
  working(addresses: readonly string[]): readonly string[] {
    return addresses.filter((each) => !this.#listenings.some((one) => one.address === each && isDown(one)));
  }

  /** @param onUp called each time that a broker comes up */
  async listen(links: Pick<AnyLinks, 'listenAtRelay'>, onUp: () => void): Promise<void> {
    for (const broker of this.#brokers) {
      const listening = await links.listenAtRelay(broker);
      this.#listenings.push(listening);
      listening.broker?.onUp(onUp);
    }
  }

  /** Resolves once a broker is up, or each has failed. */
  async settled(): Promise<void> {
    const up = async (listening: Listening): Promise<void> => {
      await listening.broker?.settled();
      if (isDown(listening)) throw new Error('down');
    };
    await Promise.any(this.#listenings.map(up)).catch(() => undefined);
  }

  /** @throws HearsayError `HEARSAY_NO_ADDRESS` if there are addresses, and all are at brokers that are down */
  expectWorking(addresses: readonly string[]): void {
    if (addresses.length === 0 || this.working(addresses).length > 0) return;
    const outages = this.#listenings.map(({ broker }) => broker?.outage()).join(' ');
    const message = `Others cannot dial this node, so nobody could redeem the invite. ${outages}`;
    throw new HearsayError('HEARSAY_NO_ADDRESS', { field: 'brokers', message, value: this.#brokers });
  }
}

function isDown({ broker }: Listening): boolean {
  return broker?.outage() !== undefined;
}
