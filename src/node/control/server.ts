/**
 * The control socket of a running node, for the `hearsay` command. Only the user who runs the node can open it.
 * `#control` in package.json picks this file on Node, and none.ts elsewhere.
 */
import { chmod, rm, stat } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { join } from 'node:path';
import type { Observable } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import { lazily } from '../../base/util/lazy-import.ts';
import { controlPath, MAX_REQUEST_BYTES } from './socket-path.ts';
import type { ControlPort, ControlServer } from './port.ts';
import type { ControlReply } from './protocol.ts';
import type { RequestHandler } from './request-handler.ts';

/** Most nodes never get a request. `lazily` keeps its function for good, so that must not refer to a node. */
const loadHandler = /* @__PURE__ */ lazily(() => import('./request-handler.ts'));

/** Our choice: enough for a person with a few terminals. */
const MAX_CONNECTIONS = 16;
/** Our choice: client and node are on one machine. */
const REQUEST_TIMEOUT_MS = 5_000;
/** Beyond this, replies wait until the client has read (our choice: the same as for a page). */
const MAX_UNREAD_BYTES: number = 4 * 2 ** 20;
/** Replies that may wait so (our choice: as many as a reader of a topic may leave unread). */
const MAX_WAITING = 1_000;

/**
 * Opens the control socket of a directory. The caller must hold the directory's lock, because an existing socket is
 * replaced as the leftover of a killed process. It does not keep the process running.
 * @returns `undefined` on Windows, which has no such sockets
 * @throws HearsayError `HEARSAY_BAD_CONFIG` for a path that is too long, `HEARSAY_LISTEN_FAILED`
 */
export async function openControl(dir: string, port: ControlPort): Promise<ControlServer | undefined> {
  // The global, since importing `node:process` opens the standard streams: 8 ms of each start.
  if (process.platform === 'win32') return undefined;
  const path = controlPath(dir);
  await rm(path, { force: true });
  const sockets = new Set<Socket>();
  const startedMs = performance.now();
  let handler: RequestHandler | undefined;
  const answer = async (line: string): Promise<string | Observable<() => string>> => {
    await port.started;
    const code = await loadHandler();
    return (handler ??= new code.RequestHandler(port, startedMs)).answer(line);
  };
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
    serve(socket, answer);
  });
  server.maxConnections = MAX_CONNECTIONS;
  await listen(server, path);
  server.unref();
  return {
    close: async () => {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

/**
 * Another value for each copy. `undefined` if the system does not say.
 * @param dir in use by this node
 */
export async function folderId(dir: string): Promise<string | undefined> {
  // A new folder may get the number of a deleted one, but not its time.
  const found = await stat(join(dir, 'db')).catch(() => undefined);
  return found && `${found.ino}/${found.birthtimeMs}`;
}

async function listen(server: Server, path: string): Promise<void> {
  const failed = (cause: Error): HearsayError =>
    new HearsayError('HEARSAY_LISTEN_FAILED', {
      field: 'control socket',
      message: `Could not create the control socket: ${cause.message}.`,
      value: path,
      cause,
    });
  await new Promise<void>((resolve, reject) => {
    server.once('error', (cause) => reject(failed(cause)));
    server.listen(path, resolve);
  });
  // Until here, its folder keeps others out. A umask would do it at once, but for all files of the process, and not in
  // a worker.
  await chmod(path, 0o600).catch(() => undefined);
}

function serve(socket: Socket, answer: (line: string) => Promise<string | Observable<() => string>>): void {
  let received = Buffer.alloc(0);
  const onData = (chunk: Buffer): void => {
    received = Buffer.concat([received, chunk]);
    const end = received.indexOf('\n');
    if (end === -1 && received.length <= MAX_REQUEST_BYTES) return;
    socket.off('data', onData).setTimeout(0);
    const line = end === -1 || end > MAX_REQUEST_BYTES ? '' : received.toString('utf8', 0, end);
    answer(line).then(
      (reply) => (typeof reply === 'string' ? socket.end(`${reply}\n`) : streamReplies(socket, reply)),
      () => socket.destroy(),
    );
  };
  socket.on('data', onData).setTimeout(REQUEST_TIMEOUT_MS, () => socket.destroy());
}

/** Writes until the client leaves, or reads too slowly. */
function streamReplies(socket: Socket, replies: Observable<() => string>): void {
  const waiting: (() => string)[] = [];
  let isOver = false;
  const write = (): void => {
    while (waiting.length > 0 && socket.writableLength <= MAX_UNREAD_BYTES) socket.write(`${waiting.shift()!()}\n`);
    if (isOver && waiting.length === 0) socket.end();
  };
  const end = (): void => {
    isOver = true;
    write();
  };
  socket.on('drain', write);
  const telling = replies.subscribe({
    next: (reply) => {
      if (isOver) return;
      isOver = waiting.length === MAX_WAITING;
      waiting.push(isOver ? tooSlow : reply);
      write();
    },
    complete: end,
  });
  if (socket.destroyed) telling.unsubscribe();
  else socket.once('close', () => telling.unsubscribe());
}

function tooSlow(): string {
  const message = `The command fell more than ${MAX_WAITING} messages behind its node. Start it again.`;
  const reply: ControlReply = { ok: false, error: { code: 'HEARSAY_OVERLOADED', field: 'command', message } };
  return JSON.stringify(reply);
}
