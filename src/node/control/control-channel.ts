/** The local channel between the `hearsay` command and a running node, for both ends. */
import type { Server, Socket } from 'node:net';
import { join } from 'node:path';
import { FolderSocket } from '../../store/database/folder-socket.ts';
import { NamedPipe } from './named-pipe.ts';

/** The bound on one request. Its longest field, an invite, has at most 6,000 characters. */
export const MAX_REQUEST_BYTES = 16_384;

export interface ControlChannel {
  /** @param accept gets only the connections of users who can read the database */
  listen(server: Server, accept: (socket: Socket) => void): Promise<void>;
  unlink?(): Promise<void>;
  connect(signal?: AbortSignal): Promise<Socket>;
}

export function controlChannel(dir: string): ControlChannel {
  const folder = join(dir, 'db');
  // The global `process`, since importing `node:process` opens the standard streams, which adds 8 ms to each start.
  return process.platform === 'win32' ? new NamedPipe(folder) : new FolderSocket(folder);
}

/** Whether an argument is meant as a link, even as a wrong one, and not as the name of a group or a peer id. */
export function isMeantAsLink(text: string): boolean {
  return /hearsay(:|%3a)|:\/\//i.test(text);
}
