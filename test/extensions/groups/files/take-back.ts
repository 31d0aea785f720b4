/** Members with disks of their own, who share files and take them back. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect } from '@jest/globals';
import * as today from '../../../../src/index.ts';
import type { Attachment, Group, GroupOptions, HearsayNode } from '../../../../src/index.ts';
import { keeperDisk } from '../../../../src/extensions/keepers/server/keeper-database-adapter.ts';
import { nodeLimits } from '../../../../src/base/limits.ts';
import { openStore } from '../../../../src/store/open-store.ts';
import { next } from '../../../support/nodes.ts';

const root = mkdtempSync(join(tmpdir(), 'hearsay-take-back-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));
const nodes: HearsayNode[] = [];
afterEach(async () => void (await Promise.all(nodes.splice(0).map((node) => node.close()))));

export type Trip = Group<readonly Attachment[]>;
export const photo = (shade: number): Uint8Array => new Uint8Array(40_000).fill(shade);
export const GONE = { code: 'HEARSAY_CLOSED', message: expect.stringContaining('taken back') };

export class Devices {
  readonly #network = new today.MemoryNetwork();
  readonly #root = mkdtempSync(join(root, 'devices-'));

  async start(name: string, { createNode }: typeof today = today, more: today.NodeOptions = {}): Promise<HearsayNode> {
    const transports = [this.#network.transport(name)];
    nodes.push(await createNode({ dir: this.dirOf(name), name, transports, listen: `memory://${name}`, ...more }));
    return nodes.at(-1)!;
  }

  async pair(options: GroupOptions<readonly Attachment[]> = {}) {
    const [ann, bob] = [await this.start('ann'), await this.start('bob')];
    const hers: Trip = await ann.group('trip', options);
    const his: Trip = await bob.accept(await hers.invite(), options);
    return { ann, bob, hers, his };
  }

  dirOf(name: string): string {
    return join(this.#root, name);
  }

  /** What a node that does not run keeps for others. */
  async keptBytes(name: string): Promise<number> {
    const store = await openStore({ dir: this.dirOf(name) }, nodeLimits(), Date.now);
    const saved = await keeperDisk(store).load();
    await store.close();
    return saved.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** For each attachment, whether anything of it is on that disk. */
  has(name: string, ...attachments: readonly Attachment[]): readonly boolean[] {
    const folder = join(this.dirOf(name), 'files');
    const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : [];
    return attachments.map(({ file }) => paths.some((path) => path.includes(file)));
  }
}

/** Sends the files, and waits until the other member has them. @returns the id of the message */
export async function share(from: Trip, to: Trip, ...files: readonly Attachment[]): Promise<string> {
  await from.send(files);
  const { id } = from.history.at(-1)!;
  await next(to.messages$, (message) => message.id === id);
  for (const file of files) await to.file(file).blob();
  return id;
}
