/** Takes the place of `#file-store`: the files of a group, on a {@link Disk}. */
import { HASHES } from '../../../src/extensions/groups/files/chunk-layout.ts';
import { US } from '../../../src/extensions/groups/files/storage/file-eviction.ts';
import type { FileSource, FileStore } from '../../../src/extensions/groups/files/storage/file-store.ts';
import { chunksIn, HashList } from '../../../src/extensions/groups/files/file-chunker.ts';
import type { Disk, FileOnDisk } from './disk.ts';
import { machine } from './machine.ts';
import type { Change, Durability } from './page-cache.ts';

export {
  aboutPath,
  affordedBytes,
  videoAddress,
  paysForData,
} from '../../../src/extensions/groups/files/storage/folder-store.ts';

/** A Blob of Node is read in real turns of the event loop, for which the simulated clock would not wait. */
class PromptBlob extends Blob {
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array, type: string) {
    super([], { type });
    this.#bytes = bytes;
  }

  override arrayBuffer(): Promise<ArrayBuffer> {
    return Promise.resolve(new Uint8Array(this.#bytes).buffer);
  }
}

export function openFileStore(dir: string, group: string): Promise<FileStore> {
  const disk = machine.disks.get(dir)!;
  if (!disk.folders.has(group)) disk.folders.set(group, new Map());
  return Promise.resolve(new Folder(disk, group));
}

class Folder implements FileStore {
  readonly files: Map<string, FileOnDisk>;
  readonly #disk: Disk;
  readonly #process: number;
  readonly #group: string;

  constructor(disk: Disk, group: string) {
    [this.#disk, this.#process, this.#group, this.files] = [disk, disk.process, group, disk.folders.get(group)!];
  }

  async add(source: FileSource): Promise<string> {
    const [list, chunks] = [new HashList(), new Map<number, Uint8Array>()];
    const content = source instanceof PromptBlob ? new Uint8Array(await source.arrayBuffer()) : source;
    for await (const pieces of chunksIn(content as Exclude<FileSource, string>)) {
      await list.add(pieces);
      chunks.set(chunks.size, Buffer.concat(pieces));
    }
    const { file, hashes } = await list.end();
    await this.#change(file, { by: US, atMs: machine.time.nowMs, isWhole: true, hashes, chunks }, 'synced');
    return file;
  }

  find(file: string): ReturnType<FileStore['find']> {
    const found = this.files.get(file);
    return Promise.resolve(found && { hashes: found.hashes, chunks: [...found.chunks.keys()] });
  }

  begin(file: string, by: string, hashes: Uint8Array): Promise<void> {
    const chunks = this.files.get(file)?.chunks ?? new Map();
    return this.#change(file, { by, atMs: machine.time.nowMs, isWhole: false, hashes: new Uint8Array(hashes), chunks });
  }

  async write(file: string, chunk: number, pieces: readonly Uint8Array[]): Promise<void> {
    return this.#change(file, { chunks: new Map(this.#get(file).chunks).set(chunk, Buffer.concat(pieces)) });
  }

  async read(file: string, chunk: number, at: number, bytes: number): Promise<Uint8Array | undefined> {
    const { hashes, chunks } = this.#get(file);
    const found = (chunk === HASHES ? hashes : chunks.get(chunk))?.subarray(at, at + bytes);
    return found && new Uint8Array(found);
  }

  async finish(file: string): Promise<void> {
    return this.#change(file, { ...this.#get(file), isWhole: true }, 'synced');
  }

  async blob(file: string, type: string): Promise<Blob> {
    const chunks = [...this.#get(file).chunks].sort(([a], [b]) => a - b);
    return new PromptBlob(Buffer.concat(chunks.map(([, bytes]) => bytes)), type);
  }

  pathOf(file: string): string {
    return `${this.#group}/${file}`;
  }

  remove(file?: string): Promise<void> {
    const deletions = (): Change[] =>
      (file === undefined ? [...this.files.keys()] : [file]).map((one) => [this.files, one, undefined]);
    return this.#disk.write(this.#process, () => this.#disk.cache.write(deletions(), 'synced'), false);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #get(file: string): FileOnDisk {
    const found = this.files.get(file);
    if (found === undefined) throw Object.assign(new Error('No such file'), { code: 'ENOENT' });
    return found;
  }

  /** An entry is replaced and never changed, since copies of the disk share it. */
  #change(file: string, change: Partial<FileOnDisk>, durability: Durability = 'lazy'): Promise<void> {
    return this.#disk.write(this.#process, () =>
      this.#disk.cache.write([[this.files, file, { ...this.files.get(file)!, ...change }]], durability),
    );
  }
}
