/** Reports the messages that were unread in the outbox of a removed device. A thief may have written them. */
import type { PeerId } from '../../../base/ids.ts';
import { missedEvent } from '../outbox-losses.ts';
import { dataIn } from '../../../marks/payload-cbor-codec.ts';
import { HEAD_POKE } from '../../../marks/reserved-paths.ts';
import type { AttachedApp } from '../apps/attached-app.ts';
import { isPlain } from '../core/stranded-rumors.ts';
import type { Entry } from '../format/entries.ts';
import { kindIn } from '../format/outbox-keys.ts';
import { readChain, type ChainReading } from './chain-reader.ts';

/** @returns whether it has reached the chain's end */
export function reportUnread(reading: Omit<ChainReading, 'take'>, peer: PeerId, app: AttachedApp): Promise<boolean> {
  const take = async (entries: readonly Entry[], gap: number): Promise<boolean> => {
    let count = kindIn(reading.context) === 'rumors' ? gap : entries.filter((entry) => endsVersion(entry, app)).length;
    for (const entry of entries.some(({ type }) => type === 'greeted') ? [] : entries) {
      if ((entry.type !== 'rumor' && entry.type !== 'reference') || !app.lacks(entry.id)) continue;
      const body = entry.type === 'rumor' ? entry.body : await reading.session.fetchBody(entry.key);
      if (body === undefined) return false;
      if (body === 'absent' || (body !== 'gone' && isPlain(body))) count += 1;
    }
    if (!app.isTaking) return false;
    if (count > 0) app.report(missedEvent('device-removed', { peer, count }));
    return true;
  };
  // The relay reports the ends of followed outboxes alone.
  return readChain({ ...reading, view: { ...reading.view, ends: { [reading.chain]: Infinity } }, take });
}

/** An edit or a withdrawal that the device's successors have not brought. */
function endsVersion(entry: Entry, { offers }: AttachedApp): boolean {
  return entry.type === 'poke' && entry.mark === HEAD_POKE && offers.view?.endsVersion(dataIn(entry.payload)) === true;
}
