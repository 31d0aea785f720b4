/**
 * Members of a group without cryptography or a node: each has a log, and a `Sync` that brings it up to date. The test
 * moves their messages.
 */
import { MessageLog, type Entry } from '../../../../src/extensions/groups/messages/message-log.ts';
import { AntiEntropy, type Replica, type SyncMessage } from '../../../../src/extensions/groups/sync/anti-entropy.ts';
import type { PeerId } from '../../../../src/base/ids.ts';

export function idOf(number: number): PeerId {
  return number.toString(16).padStart(64, '0') as PeerId;
}

export class TestMember {
  readonly id: PeerId;
  readonly log: MessageLog = new MessageLog(() => Infinity);
  readonly sync: AntiEntropy;
  readonly sent: { readonly to: PeerId; readonly message: SyncMessage }[] = [];
  /** Messages that came in a difference, and how many of them it had already. */
  received = 0;
  twice = 0;

  constructor(id: PeerId) {
    this.id = id;
    this.sync = new AntiEntropy(
      {
        send: (to, message) => this.sent.push({ to, message }),
        hashOf: JSON.stringify,
        statusFor: () => null,
        mayHave: () => true,
        mayGive: () => true,
        reviewed: () => undefined,
        tooLarge: () => undefined,
      },
      [],
    );
    this.sync.add('log', this.#replica());
  }

  write(bytes = 100): Entry {
    const number = this.log.high(this.id) + 1;
    const entry: Entry = {
      author: this.id,
      number,
      at: 0,
      order: 0,
      data: null,
      link: '',
      signed: new Uint8Array(bytes),
    };
    this.log.add(entry);
    return entry;
  }

  #replica(): Replica {
    return {
      summary: () => this.log.summary(),
      lacks: (theirs) => this.log.lacks(theirs),
      missing: (theirs, maxBytes) => {
        const entries = this.log
          .missing(theirs, maxBytes)
          .map(({ author, number, signed }) => [author, number, signed.length]);
        return entries.length === 0 ? undefined : Buffer.from(JSON.stringify(entries));
      },
      merge: (bytes) => {
        const entries = JSON.parse(Buffer.from(bytes).toString()) as [PeerId, number, number][];
        const added = entries.filter(([author, number, length]) =>
          this.log.add({ author, number, at: 0, order: 0, data: null, link: '', signed: new Uint8Array(length) }),
        );
        this.received += entries.length;
        this.twice += entries.length - added.length;
        return added.length > 0;
      },
    };
  }
}
