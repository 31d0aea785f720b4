/** Cat, a friend who keeps for a group. Its members visit her one after the other. */
import type { GroupCore } from '../../../../src/extensions/groups/core/group-core.ts';
import type { KeeperRequest } from '../../../../src/extensions/groups/keepers/client/keeper-ports.ts';
import type { KeeperSync } from '../../../../src/extensions/groups/keepers/client/keeper-sync.ts';
import type { PeerId } from '../../../../src/base/ids.ts';
import { MAX_MAILBOX_ITEM_BYTES } from '../../../../src/extensions/keepers/wire.ts';
import { hashOfItem } from '../../../../src/extensions/keepers/server/item-hash.ts';
import { KeeperNetwork, HonestKeeper, type KeeperCodec } from '../../../../src/tools/sim/keepers/keeper-network.ts';
import type { Member } from './circle.ts';

export const CAT = 'c'.repeat(64) as PeerId;

export class Cat {
  readonly #stores = new HonestKeeper(new KeeperNetwork({ hashOf: hashOfItem } as KeeperCodec), CAT);
  readonly letters: { readonly to: PeerId; readonly bytes: Uint8Array }[] = [];
  /** Members who are no friends of hers. */
  readonly strangers = new Set<Member>();
  /** She refuses all items. */
  isFull = false;
  /** Shelves that friends began. */
  readonly #begun = new Set<string>();

  /** The member is alone, and online for a while. */
  visit(member: Member, run: (core: GroupCore) => void = () => undefined): void {
    member.start();
    member.wishes.length = 0;
    member.act((core) => core.keepers.befriend(this.strangers.has(member) ? [] : [CAT]));
    this.serve(member);
    for (const { to, bytes } of this.letters)
      if (to === member.identity.id) member.act((core) => core.membership.receiveSealedBox(bytes));
    this.serve(member);
    member.act(run);
    this.serve(member);
  }

  /** Does what the member has asked for until now. */
  serve(member: Member): void {
    for (let wish = member.wishes.shift(); wish !== undefined; wish = member.wishes.shift()) this.#do(member, wish);
  }

  #do(member: Member, wish: KeeperRequest): void {
    const { nowMs } = member;
    const said = (run: (keeping: KeeperSync) => void): void => void member.act((core) => core.keepers.run(run));
    if (wish.keeper !== CAT) return;
    const isFriend = !this.strangers.has(member);
    if (wish.type === 'follow') {
      if (isFriend) member.act((core) => core.keepers.introduced(CAT, ['ws://cat.example']));
      said((keeping) => keeping.linked(wish.storeId));
      said((keeping) => keeping.receivedState(wish.storeId, this.#stores.state(wish.storeId), nowMs));
    } else if (wish.type === 'close') this.#stores.close(wish.storeId);
    else if (wish.type === 'post') {
      const isAllowed = isFriend || this.#begun.has(wish.post.shelf);
      if (isAllowed && wish.post.bytes.length <= MAX_MAILBOX_ITEM_BYTES) this.letters.push(wish.post);
      member.act((core) => core.keepers.posted(CAT, undefined));
    } else if (wish.type === 'ask')
      said((keeping) =>
        keeping.summarized(wish.storeId, wish.chain, this.#stores.summary(wish.storeId, wish.chain), nowMs),
      );
    else if (wish.type === 'read') {
      const [items, last] = this.#stores.items(wish.storeId, wish.chain, wish.after);
      said((keeping) => {
        for (const item of items) keeping.item(wish.storeId, wish.chain, item, nowMs);
        keeping.ended(wish.storeId, wish.chain, last, nowMs);
      });
    } else if (wish.type === 'put') {
      if (isFriend) this.#begun.add(wish.put.shelf);
      const isAllowed = this.#begun.has(wish.put.shelf);
      const refused = this.isFull ? 'full' : isAllowed ? this.#stores.put(member.identity.id, wish.put) : 'forbidden';
      said((keeping) => keeping.answered(wish.put.shelf, wish.put.chain, refused, nowMs));
    }
  }
}
