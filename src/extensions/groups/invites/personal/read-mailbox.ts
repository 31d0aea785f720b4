/** Reads the mailbox of a personal link, over connections under the link's own key. The boxes stay there. */
import { firstValueFrom } from 'rxjs';
import { primitives } from '../../../../base/crypto/index.ts';
import type { PeerId } from '../../../../base/ids.ts';
import { dataIn, encodePayload } from '../../../../marks/payload-cbor-codec.ts';
import { decodeMessage, encodeMessage, type NodeMessage } from '../../../../network/peers/wire/messages.ts';
import { nameOf } from '../../../../network/peers/wire/topic-names.ts';
import type { Identity } from '../../../../transport/identity.ts';
import { after } from '../../api/after.ts';
import { isMailboxItem, TOOK, type MailboxItem } from '../../../keepers/wire.ts';
import { STALLED_MS } from '../../api/sync-until.ts';
import { linkError, type NamedKeepersPort } from './named-keepers.ts';

/** The most boxes that are read at one keeper: as many as a mailbox holds. */
const MAX_BOXES = 1_024;
/** The longest pause after each collision, in ms (our choice: the first is a few readings long). */
const BACKOFF_MS = [1_000, 2_000, 4_000, 4_000, 8_000];
const SUBSCRIPTION = 1;
const ignore = (): void => undefined;
const IGNORED = {
  onMoved: ignore,
  onBulkPiece: ignore,
  onRefused: ignore,
  onDialFailed: ignore,
  onWoken: ignore,
  onDrained: ignore,
};

/**
 * @returns the boxes at all keepers that answer, oldest first
 * @throws HearsayError `HEARSAY_UNREACHABLE` if none does
 */
export async function readMailbox(port: NamedKeepersPort, identity: Identity): Promise<readonly MailboxItem[]> {
  const all = await Promise.all(port.keeperAddresses.map((address) => readAt(port, identity, address)));
  if (all.every((boxes) => boxes === undefined))
    throw linkError(
      'HEARSAY_UNREACHABLE',
      'The relay does not answer, or stores nothing. It has to run with `--store`.',
    );
  return all.flatMap((boxes) => boxes ?? []).sort((a, b) => a.number - b.number);
}

/**
 * A keeper has one connection for each key, so devices that open a link together cut each other off. They know nothing
 * of each other, and take turns by randomised exponential backoff.
 */
async function readAt(
  port: NamedKeepersPort,
  identity: Identity,
  address: string,
): Promise<readonly MailboxItem[] | undefined> {
  let reading = await readOnce(port, identity, address);
  for (const windowMs of BACKOFF_MS) {
    if (reading !== 'cut-off') break;
    const [slot = 0] = primitives().randomBytes(1);
    await firstValueFrom(after(port.clock, Math.ceil((windowMs * slot) / 256)));
    reading = await readOnce(port, identity, address);
  }
  return typeof reading === 'string' ? undefined : reading;
}

type Reading = readonly MailboxItem[] | 'cut-off' | 'failed';

async function readOnce(
  { clock, keepers, linksAs }: NamedKeepersPort,
  identity: Identity,
  address: string,
): Promise<Reading> {
  const boxes: MailboxItem[] = [];
  let end!: (reading: Reading) => void;
  const ended = new Promise<Reading>((resolve) => (end = resolve));
  const topicAt = (peer: PeerId): string => nameOf(keepers.topic, identity.id, peer);
  const send = (peer: PeerId, message: NodeMessage): void => void links.send(peer, encodeMessage(message));
  const received = (peer: PeerId, message: NodeMessage): void => {
    const item = message.type === 'Fact' ? dataIn(message.payload) : undefined;
    if (isMailboxItem(item) && boxes.length < MAX_BOXES) boxes.push({ ...item, bytes: Uint8Array.from(item.bytes) });
    if (message.type === 'PokeAck') end(boxes);
    if (message.type !== 'WatchAck') return;
    // This poke deletes nothing. Its answer comes after the last box.
    if (message.refused !== '') end('failed');
    else send(peer, { type: 'Poke', number: 2, topic: topicAt(peer), mark: TOOK, payload: encodePayload([]) });
  };
  const links = linksAs(identity, {
    onUp: (peer) =>
      send(peer, { type: 'Watch', sub: SUBSCRIPTION, topic: topicAt(peer), path: `/letters/${identity.id}` }),
    onMessage(peer, bytes) {
      const decoded = decodeMessage(bytes);
      if (decoded.ok) received(peer, decoded.message);
    },
    onDown: () => end('cut-off'),
    ...IGNORED,
  });
  const cancel = clock.after(STALLED_MS, () => end('failed'));
  links.connect(address).catch(() => end('failed'));
  const reading = await ended;
  cancel();
  await links.close();
  return reading;
}
