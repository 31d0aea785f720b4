/**
 * Compares each head with its content after damage, and withdraws what the keeper cannot serve. A lost commit takes its
 * items with it, but the next commit writes a head that still counts them. Each step may be repeated, and no request
 * may run meanwhile.
 */
import { groupBy } from '../../../../base/util/group-by.ts';
import { only, pagesOf, under, type KeeperDatabase, type KeyRange } from '../../../../store/keeper/keeper-database.ts';
import { ownedKindOf } from '../../outbox-wire.ts';
import { isIntact, withoutClaim } from '../store-rules.ts';
import { deleted, withoutBoxes } from './changes.ts';
import { Heads } from './heads.ts';
import {
  asMailbox,
  boxKey,
  contentOf,
  headIn,
  HEADS,
  itemKey,
  kindOf,
  lastPartOf,
  mailboxPath,
  summaryKey,
  type Change,
  type Head,
} from './records.ts';

/** The mark of an epoch that no writer has. An outbox's writer answers it as it does a lost disk. */
const UNKNOWN_MARK = '0.0';

export async function audit(database: KeeperDatabase, signal?: AbortSignal): Promise<void> {
  const heads = new Heads(database);
  for await (const page of pagesOf(database, HEADS))
    for (const [path] of page) {
      signal?.throwIfAborted();
      const content = new Set<string>();
      for await (const records of pagesOf(database, contentOf(path))) for (const [key] of records) content.add(key);
      await heads.insist(path, (head) => head && audited(path, head, content));
    }
  await deleteHeadless(database, signal);
  await deleteStrayIndex(database, signal);
}

/** @param content the keys of the head's content */
function audited(path: string, head: Head, content: ReadonlySet<string>): Change | undefined {
  if ('boxes' in head) return withoutBoxes(path, head, ({ number }) => !content.has(boxKey(path, number)));
  const found = groupBy(content, (key) => key.split('/').at(-2) ?? '');
  const numbersIn = (name: string): number[] =>
    (found.get(name) ?? []).filter((key) => key !== summaryKey(path, name)).map((key) => Number(lastPartOf(key)));
  const isOutbox = ownedKindOf(lastPartOf(path)) === 'outbox';
  const chains = { ...head.chains };
  const unknown = [...found.keys()].filter((name) => !(name in chains));
  const clears: KeyRange[] = unknown.map((name) => under(`d${path}/${name}/`));
  for (const [name, chain] of Object.entries(chains)) {
    // No count shows that an outbox has lost an envelope, whose numbers have gaps, or a body that it lists.
    if (isOutbox) chains[name] = { ...chain, mark: UNKNOWN_MARK };
    else if (!isIntact(chain, numbersIn(name))) {
      // A part of a file or a body is of no use, and a closed store would refuse the rest.
      if (kindOf(head) === 'file') return deleted(path);
      chains[name] = { ...chain, ...withoutClaim(chain), neededBytes: 0, summaryBytes: 0 };
      const summary = summaryKey(path, name);
      clears.push([itemKey(path, name, chain.last + 1), summary], only(summary));
    }
  }
  const isErasure = clears.length > 0;
  return isOutbox || isErasure ? { head: { ...head, chains }, clears, isErasure } : undefined;
}

/** Such content would never expire, and a new store of the same id would take it for its own. */
async function deleteHeadless(database: KeeperDatabase, signal: AbortSignal | undefined): Promise<void> {
  const [first, end] = under('d/');
  for (let from = first; ;) {
    signal?.throwIfAborted();
    const [entry] = await database.range(from, end, 1);
    if (entry === undefined) return;
    const path = `/${entry[0].split('/').slice(1, 3).join('/')}`;
    const content = contentOf(path);
    const [head] = await database.get([path]);
    if (head === undefined) await database.commit({ guard: path, was: head, clears: [content], purges: content });
    from = content[1];
  }
}

/** A sender does not repeat an introduction that its index lists as waiting. */
async function deleteStrayIndex(database: KeeperDatabase, signal: AbortSignal | undefined): Promise<void> {
  for await (const page of pagesOf(database, under('w/')))
    for (const [key] of page) {
      signal?.throwIfAborted();
      const guard = mailboxPath(lastPartOf(key));
      const [was] = await database.get([guard]);
      const isListed = asMailbox(headIn(was)).boxes.some(({ number }) => number === Number(key.split('/').at(-2)));
      if (!isListed) await database.commit({ guard, was, clears: [only(key)] });
    }
}
