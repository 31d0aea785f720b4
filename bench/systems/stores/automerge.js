/** automerge-repo: a list of maps with immutable strings, and a text, on its file storage and WebSockets. */
import { once } from 'node:events';

/** @import { AutomergeUrl, DocHandle } from '@automerge/automerge-repo' */
/** @import { Card, Edit } from '../../lib/board.js' */
/** @typedef {{ cards: Record<string, unknown>[], note: string }} Board */

const URL = /** @type {AutomergeUrl} */ ('automerge:4NMNnkMhL8jXrdJ9jamS58PAVdXu');

/** @type {import('../../lib/store-person.js').OpenBoard} */
export async function load() {
  const Automerge = await import('@automerge/automerge');
  const { ImmutableString, parseAutomergeUrl, Repo } = await import('@automerge/automerge-repo');
  const sockets = await import('@automerge/automerge-repo-network-websocket');
  const { NodeFSStorageAdapter } = await import('@automerge/automerge-repo-storage-nodefs');
  const { WebSocketServer } = await import('ws');
  const atom = (/** @type {unknown} */ value) => (typeof value === 'string' ? new ImmutableString(value) : value);
  const mapOf = (/** @type {object} */ card) =>
    Object.fromEntries(Object.entries(card).map(([field, value]) => [field, atom(value)]));

  /** @param {Board} board @param {Edit} edit @param {Board} before a plain copy */
  function apply({ cards }, edit, before) {
    if (edit.type === 'add') return void cards.push(mapOf(edit.card));
    const card = before.cards[edit.at] ?? {};
    if (edit.type === 'set') Reflect.set(cards[edit.at] ?? {}, edit.field, atom(edit.value));
    else if (edit.type === 'tick') Reflect.set(cards[edit.at] ?? {}, 'done', !card['done']);
    else cards.splice(edit.at, 1);
    if (edit.type === 'move') cards.splice(edit.to, 0, { ...card });
  }

  /** A history is written outside a repo and imported, which stores it in the form that opens fastest. */
  function scratch(/** @type {InstanceType<typeof Repo>} */ repo) {
    let doc = Automerge.from(/** @type {Board} */ ({ cards: [], note: '' }));
    return {
      doc: () => doc,
      change: (/** @type {(board: Board) => void} */ change) => void (doc = Automerge.change(doc, change)),
      store: () => repo.import(Automerge.save(doc), { docId: parseAutomergeUrl(URL).documentId }),
    };
  }

  return async ({ dir, invite, isBulk = false }) => {
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    const client = invite === undefined ? undefined : new sockets.WebSocketClientAdapter(invite);
    const network = [client ?? new sockets.WebSocketServerAdapter(/** @type {never} */ (server))];
    const repo = new Repo({ storage: new NodeFSStorageAdapter(dir), network });
    if (client !== undefined) await new Promise((met) => client.once('peer-candidate', met));
    const bulk = isBulk ? scratch(repo) : undefined;
    const handle = bulk ?? /** @type {DocHandle<Board>} */ (await repo.find(URL));
    if (client !== undefined) await repo.flush();
    return {
      cards: () => /** @type {Card[]} */ (handle.doc().cards),
      add: (cards) => handle.change((board) => void board.cards.push(...cards.map(mapOf))),
      edit(edit) {
        const before = handle.doc();
        handle.change((board) => apply(board, edit, before));
      },
      type: (at, text) => handle.change((board) => Automerge.splice(board, ['note'], at, 0, text)),
      saved: () => repo.flush(),
      invite: () => `ws://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`,
      traffic() {
        const { bytesRead = NaN, bytesWritten = NaN } = Reflect.get(client?.socket ?? {}, '_socket') ?? {};
        return { bytes: bytesRead + bytesWritten };
      },
      close: () => (bulk?.store(), repo.flush()),
    };
  };
}
