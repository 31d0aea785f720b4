/** Takes a file out of the group's unconfirmed data once a member has shown a complete copy of it. I/O adapter. */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import { FILE, type GroupShell } from '../core/group-shell.ts';
import { chunksOf } from '../files/chunk-layout.ts';
import { readChunkRequest } from '../files/chunk-request.ts';
import type { FilesContext } from '../files/file-api-interfaces.ts';
import { RemoteCopyProbe } from '../files/remote-copy-probe.ts';

/** The pause before each probe of a member that is downloading, in ms, and the most probes (our choices). */
const PROBE_MS = 1_000;
const MAX_PROBES = 60;
/** The most members that are probed without having asked, and for how many of the latest files (our choices). */
const MAX_SOUGHT = { peers: 3, files: 32 };

export class FileConfirmations {
  readonly #shell: () => GroupShell;
  readonly #context: FilesContext;
  readonly #clock: Clock;
  /** The files that are being probed, each with the cancellation of its timer. One member's copy is enough. */
  readonly #probing = new Map<string, () => void>();
  readonly #dropped: () => void;
  #sought = new Set<string>();
  #hasEnded = false;

  constructor(shell: () => GroupShell, context: FilesContext, clock: Clock, dropped: () => void = () => undefined) {
    [this.#shell, this.#context, this.#clock, this.#dropped] = [shell, context, clock, dropped];
  }

  /** Call it with each request of a member. A probe resumes a stopped download, so it waits for the last chunk. */
  asked(from: PeerId, request: Uint8Array): void {
    const range = this.#shell().core.unconfirmedData.files.all.size > 0 ? readChunkRequest(request) : undefined;
    if (range !== undefined && range.chunk === chunksOf(range.file) - 1) this.probe(from, range.file);
  }

  /** Probes members that have not asked: one who has a file already never does. Each is asked once while online. */
  seek(online: readonly PeerId[], files: readonly string[]): void {
    const [before, peers] = [this.#sought, online.slice(0, MAX_SOUGHT.peers)];
    this.#sought = new Set();
    for (const file of files.slice(-MAX_SOUGHT.files))
      for (const peer of peers) {
        const name = `${file} ${peer}`;
        this.#sought.add(name);
        if (!before.has(name)) this.probe(peer, file, name);
      }
  }

  /** @param name of the probe. Only one of each name runs */
  probe(peer: PeerId, file: string, name: string = file): void {
    if (this.#probing.has(name) || !this.#shell().core.unconfirmedData.files.has(file)) return;
    const { bulkTransfers } = this.#context;
    const probe = new RemoteCopyProbe(
      { bulkTransfers, tell: (to, request, answer) => this.#shell().topic.unicast(to, FILE, request, answer) },
      peer,
    );
    const attempt = async (left: number): Promise<void> => {
      let copy = await probe.next(file);
      while (copy === 'partial' && !this.#hasEnded) copy = await probe.next(file);
      if (copy === 'loading' && left > 0 && this.#shell().core.unconfirmedData.files.has(file)) return later(left - 1);
      this.#probing.delete(name);
      if (copy === 'whole') this.drop(file);
    };
    const later = (left: number): void => {
      const run = (): void => void attempt(left).catch(() => this.#probing.delete(name));
      if (!this.#hasEnded) this.#probing.set(name, this.#clock.after(PROBE_MS, run));
    };
    later(MAX_PROBES);
  }

  /** A failed write only leaves the file unconfirmed. */
  drop(file: string): void {
    // A later entry may name the file again, and it then needs a new confirmation.
    for (const name of this.#sought) if (name.startsWith(`${file} `)) this.#sought.delete(name);
    const shell = this.#shell();
    if (shell.core.unconfirmedData.files.has(file))
      shell.command(({ unconfirmedData }) => unconfirmedData.files.delete(file)).then(this.#dropped, () => undefined);
  }

  end(): void {
    this.#hasEnded = true;
    for (const cancel of this.#probing.values()) cancel();
  }
}
