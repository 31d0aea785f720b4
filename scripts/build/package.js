// Builds the package into dist.
import { execSync } from 'node:child_process';
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { bundle } from './bundle.js';
import { importsOfNode } from './on-demand.js';
import { removeComments, removeInternalDeclarations } from './trim.js';

const root = new URL('../..', import.meta.url);
// No file of an earlier build must be published.
for (const folder of ['dist', 'build']) rmSync(new URL(folder, root), { recursive: true, force: true });
try {
  // Both emit the files that they share, and in the same way.
  for (const config of ['config/tsconfig.browser.json', 'config/tsconfig.build.json'])
    execSync(`tsc -p ${config}`, { cwd: fileURLToPath(root), stdio: 'inherit' });
  const dist = fileURLToPath(new URL('dist', root));
  removeComments(dist);
  removeInternalDeclarations(dist);
  await bundle();
  // After the bundle for Node, whose command loads some parts without a node.
  for (const [source, line] of await importsOfNode('.js'))
    appendFileSync(new URL(source.replace(/^src(.*)\.ts$/, 'dist$1.js'), root), line);
  // The `bin` of package.json. Units that `hearsay service` has installed hold this path, so it never changes.
  mkdirSync(new URL('dist/cli', root));
  const bin = "#!/usr/bin/env node\nimport '../tools/cli/bin.js';\n";
  writeFileSync(new URL('dist/cli/bin.js', root), bin, { mode: 0o755 });
} catch (error) {
  if (error.status === undefined) throw error;
  process.exitCode = error.status;
}
