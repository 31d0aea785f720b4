import { expect, test } from '@jest/globals';
import { build } from 'esbuild';
import { builtFile, spawnModule } from '../support/child.ts';

test("in an app's ESM bundle, the package ws fails with the flag that leaves it out", async () => {
  const entryPoints = [builtFile('src/bundled/ws.cjs')];
  await build({ entryPoints, outfile: builtFile('app.js'), bundle: true, platform: 'node', format: 'esm' });
  await expect(spawnModule('app.js').line()).rejects.toThrow(/Error: The package ws .*--packages=external/);
});
