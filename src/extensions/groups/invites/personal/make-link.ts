/** Makes a personal link: admits its key, and waits until a keeper has all that an opener needs. */
import { filter, firstValueFrom, merge } from 'rxjs';
import { primitives } from '../../../../base/crypto/index.ts';
import { HearsayError } from '../../../../base/errors.ts';
import { concat } from '../../../../base/util/concat.ts';
import { createInvite, MAX_DATE_MS } from '../../../../pals/invite-link.ts';
import { TOKEN_BYTES } from '../../../../pals/messages.ts';
import { documentLibrary } from '../../api/document-library.ts';
import { syncUntil } from '../../api/sync-until.ts';
import type { GroupCore } from '../../core/group-core.ts';
import { refusalOf } from '../../core/refusals.ts';
import { membersOf } from '../offline-device-admission.ts';
import { intactChainIn, isFull } from '../../keepers/client/remote-store-state.ts';
import { contextOf, credentialsOf, type GroupCredentials } from '../../keys/group-credentials.ts';
import { signed } from '../../keys/keyring.ts';
import { boxPublicKeyOf } from '../../keys/sealed-box.ts';
import type { AnyHandle } from '../../lifecycle/open-group-registry.ts';
import { openLinksIn } from '../../membership/personal-links.ts';
import { linkKeyOf, statementsOf } from './link-key.ts';
import { linkError, reachKeeper, type NamedKeepersPort } from './named-keepers.ts';
import { readMailbox } from './read-mailbox.ts';

/** How long `invite` waits for the upload of the user's files, in ms (our choice). It succeeds without them. */
const FILES_MS = 60_000;

/** @param name of a new person, or `undefined` for the user */
export async function makeLink(
  port: NamedKeepersPort & { readonly name: string },
  handle: AnyHandle,
  group: GroupCredentials,
  name: string | undefined,
): Promise<string> {
  if (handle.shell.members.personalLinks === undefined) throw refusalOf('no-links', handle.name);
  await reachKeeper(port, 'Run `hearsay relay --store`, and name it in `keepers`.');
  if (verdictOn(handle.shell.core) === 'full') throw tooLarge(handle.name);
  await handle.logHeldEdits();
  const token = primitives().randomBytes(TOKEN_BYTES);
  const { identity } = linkKeyOf(token);
  const link = createInvite({
    identity,
    addresses: port.keeperAddresses,
    token,
    expiresMs: MAX_DATE_MS,
    name: name ?? port.name,
    for: 'personal',
    group: { ...credentialsOf(group), name: handle.name },
  });
  await handle.command((core) => admit(core, group, token, name ?? port.name, name === undefined));
  try {
    const verdict = await upload(handle);
    if (verdict === 'full') throw tooLarge(handle.name);
    if (verdict === 'out' || !handle.shell.members.mayRead(identity.id)) throw refusalOf('not-a-member', handle.name);
    if (verdict === undefined || (await readMailbox(port, identity)).length === 0)
      throw linkError('HEARSAY_UNREACHABLE', 'The relay did not take the group, so no link was made. Try again.');
  } catch (error) {
    // Nobody has the link. If this fails too, its person stays in the list until a member removes them.
    await handle.command(({ membership }) => membership.remove([identity.id])).catch(() => undefined);
    throw error;
  }
  const hasFiles$ = handle.keeperList$.pipe(filter((all) => all.length === 0 || all.some(({ hasAll }) => hasAll)));
  await firstValueFrom(merge(hasFiles$, handle.after(FILES_MS)));
  return link;
}

/** Signs the link's grant, and with the link's key its `agree` and its profile. */
function admit(core: GroupCore, group: GroupCredentials, token: Uint8Array, name: string, isOwn: boolean): void {
  const { members, membership, nowMs, our } = core;
  const { identity, boxSecret } = linkKeyOf(token);
  // While a link is open, each new store gets the whole history.
  const isStoreWhole = openLinksIn(members).length > 0;
  membership.admitLink(identity.id, isOwn, name, primitives().sha256(token));
  if (!members.isIn(identity.id)) return;
  const view = membersOf(group, identity.id, statementsOf(members));
  const person = isOwn ? members.members.get(our)!.person : identity.id;
  for (const body of view.introduce({ person, name }, () => boxPublicKeyOf(boxSecret))) {
    const statement = signed(identity.id, (bytes) => identity.sign(concat([contextOf(group), bytes])), body);
    view.merge([statement]);
    membership.merge([statement]);
  }
  if (!isStoreWhole || members.isKeyStale) membership.rotate();
  core.keepers.run((sync) => sync.hurry(nowMs, 'roll'));
}

/** The link's opener has no pins, so this device also copies the documents that a rotation has left behind. */
async function upload(handle: AnyHandle): Promise<ReturnType<typeof verdictOn>> {
  const verdict = await syncUntil(handle.shell, verdictOn);
  const isDone = ({ documents, keepers }: GroupCore): true | undefined => {
    const { pinned, isEmpty } = documents;
    // Sharing a document is an event of its own.
    if (pinned.length > 0) queueMicrotask(() => documentLibrary.fetch?.(handle, pinned));
    return isEmpty || (pinned.length === 0 && !keepers.outside.some(({ isOld }) => isOld)) || undefined;
  };
  if (verdict !== 'kept' || documentLibrary.fetch === undefined || isDone(handle.shell.core)) return verdict;
  // A document that cannot be read does not stop the link, whose opener then gets `isIncomplete`.
  await syncUntil(handle.shell, isDone);
  return syncUntil(handle.shell, verdictOn);
}

function verdictOn({ keepers, membership }: GroupCore): 'kept' | 'full' | 'out' | undefined {
  if (!membership.isIn) return 'out';
  if (keepers.reported.some(({ id, hasAll }) => hasAll && keepers.named.includes(id))) return 'kept';
  const stores = keepers.connected.filter(({ keeper }) => keepers.named.includes(keeper));
  // A friend's keeper of 0.12 evicts instead of refusing.
  const areFull = stores.every((store) => isFull(store) || intactChainIn(store, 'log') === undefined);
  return stores.length > 0 && areFull ? 'full' : undefined;
}

function tooLarge(name: string): HearsayError {
  return new HearsayError('HEARSAY_TOO_LARGE', {
    field: 'for',
    message: `The relay has no room for the history of "${name}", so no link was made. Its log says whether to raise \`--store\` or \`--quota\`. An ordinary invite needs no room.`,
  });
}
