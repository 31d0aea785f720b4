/**
 * The control channel on Windows. Node cannot set a pipe's access list, and every user can list pipes, or take the name
 * of one that has closed. So both ends prove that they can read a secret in the node's folder, new at each start.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { readFile, realpath, writeFile } from 'node:fs/promises';
import { connect, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { retryWhileHeld } from '../../base/util/retry-while-held.ts';

const SECRET_FILE = 'control.key';

interface Credentials {
  readonly path: string;
  readonly ofClient: Buffer;
  readonly ofServer: Buffer;
}

export class NamedPipe {
  readonly #folder: string;
  readonly #prefix: string;

  constructor(folder: string, prefix: string = '\\\\.\\pipe\\hearsay-') {
    this.#folder = folder;
    this.#prefix = prefix;
  }

  async listen(server: Server, accept: (socket: Socket) => void): Promise<void> {
    const secret = randomBytes(32);
    const { path, ofClient, ofServer } = await this.#derive(secret);
    server.on('connection', (socket) => {
      expectProof(socket, ofClient).then(
        () => {
          socket.write(ofServer);
          accept(socket);
        },
        () => socket.destroy(),
      );
    });
    await retryWhileHeld(() => writeFile(join(this.#folder, SECRET_FILE), secret, { mode: 0o600 }));
    await once(server.listen({ path, exclusive: true }), 'listening');
  }

  /** @param signal ends the wait for the node's proof */
  async connect(signal?: AbortSignal): Promise<Socket> {
    const { path, ofClient, ofServer } = await this.#derive(await readFile(join(this.#folder, SECRET_FILE)));
    const socket = connect({ path, ...(signal && { signal }) });
    socket.write(ofClient);
    await expectProof(socket, ofServer);
    return socket;
  }

  async #derive(secret: Uint8Array): Promise<Credentials> {
    // With the path, a copy of the folder does not lead to the original's node.
    const folder = (await realpath(this.#folder)).toLowerCase();
    const derive = (label: string): Buffer => createHmac('sha256', secret).update(`${label} ${folder}`).digest();
    const path = this.#prefix + derive('name').toString('hex', 0, 12);
    return { path, ofClient: derive('client'), ofServer: derive('server') };
  }
}

function expectProof(socket: Socket, proof: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      if (received.length < proof.length) return;
      socket.off('data', onData);
      if (received.length === proof.length && timingSafeEqual(received, proof)) resolve();
      else socket.destroy();
    };
    socket.on('data', onData).on('error', reject);
    socket.on('close', () => reject(new Error('The other end of the pipe does not know its secret.')));
  });
}
