/** The used parts of packages that have no types. */
declare module '@hyperswarm/secret-stream' {
  import type { Socket } from 'node:net';
  import type { Duplex } from 'node:stream';

  export default class NoiseSecretStream extends Duplex {
    constructor(isInitiator: boolean, rawStream: Socket);
    /** False when the handshake failed. */
    readonly opened: Promise<boolean>;
  }
}

declare module 'autobase';
declare module 'corestore';
declare module 'y-leveldb';
declare module '@automerge/automerge/automerge.wasm' {
  /** Where the page fetches the file. */
  const url: string;
  export default url;
}
