/** The Unix socket in a database's folder. A node listens on it for as long as it may write there. */
import { once } from 'node:events';
import { chmod, mkdtemp, rm, stat, symlink } from 'node:fs/promises';
import { connect, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const NAME = 'control.sock';
/** macOS allows the least: 104 bytes with the final zero. */
const MAX_PATH_BYTES = 103;

export class FolderSocket {
  readonly #folder: string;
  readonly #path: string;

  constructor(folder: string) {
    this.#folder = resolve(folder);
    this.#path = join(this.#folder, NAME);
  }

  /** The caller must hold the folder's lock, since this replaces the socket of a killed process. */
  async listen(server: Server, accept: (socket: Socket) => void): Promise<void> {
    await rm(this.#path, { force: true });
    server.on('connection', accept);
    // Without `exclusive`, the primary of a cluster would own the socket.
    await this.#withShortPath((path) => once(server.listen({ path, exclusive: true }), 'listening'));
    // Until now, the folder's mode has kept other users out. A umask would affect the whole process.
    await chmod(this.#path, 0o600).catch(() => undefined);
  }

  /** Call it before the server closes, which unlinks only the path that it was given. */
  async unlink(): Promise<void> {
    if (!fits(this.#path)) await rm(this.#path, { force: true });
  }

  async connect(): Promise<Socket> {
    await stat(this.#path);
    return this.#withShortPath(async (path) => {
      const socket = connect(path).on('error', () => undefined);
      await once(socket, 'connect');
      return socket;
    });
  }

  /** The kernel answers, so this also holds for a process that is busy or suspended. */
  async isListening(): Promise<boolean> {
    try {
      (await this.connect()).destroy();
      return true;
    } catch (error) {
      // The listener's backlog is full.
      return (error as NodeJS.ErrnoException).code === 'EAGAIN';
    }
  }

  /** A path that is too long for a socket goes through a temporary symlink. */
  async #withShortPath<T>(use: (path: string) => Promise<T>): Promise<T> {
    if (fits(this.#path)) return use(this.#path);
    const parent = fits(join(tmpdir(), 'hearsay-XXXXXX', 'db', NAME)) ? tmpdir() : '/tmp';
    const scratch = await mkdtemp(join(parent, 'hearsay-'));
    try {
      await symlink(this.#folder, join(scratch, 'db'));
      return await use(join(scratch, 'db', NAME));
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  }
}

function fits(path: string): boolean {
  return Buffer.byteLength(path) <= MAX_PATH_BYTES;
}
