/** One device of the notebook, as a process of its own. */
import process from 'node:process';
import { importBuild } from './baseline.js';
import { serve } from './child.js';
import { openNotebook } from './notebook.js';

function cpuSeconds() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

export class NotebookMember {
  /** @type {import('hearsay').HearsayNode | undefined} */
  #node;

  /** @param {{ build: string | undefined, dir: string, keepers: string[], link?: string, digest: string }} given */
  async open({ build, dir, keepers, ...history }) {
    const hearsay = await importBuild(build);
    const node = await hearsay.createNode({ dir, listen: false, direct: false, keepers });
    this.#node = node;
    await openNotebook(hearsay, node, history);
    const figures = { cpuSeconds: cpuSeconds(), peakMib: process.resourceUsage().maxRSS / 2 ** 10 };
    // The second run frees the buffers that the first has found.
    for (let run = 0; run < 2; run += 1) globalThis.gc?.();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return { ...figures, heldMib: (heapUsed + arrayBuffers) / 2 ** 20 };
  }

  async stop() {
    await this.#node?.close();
  }
}

serve(new NotebookMember());
