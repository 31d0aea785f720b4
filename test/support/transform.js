/** How Jest compiles a file. Types are the business of `npm run check`. */
import { createHash } from 'node:crypto';
import { transform, version } from 'esbuild';

const OPTIONS = { loader: 'ts', target: 'node26', sourcemap: true };

export default {
  processAsync: (source, path) => transform(source, { ...OPTIONS, sourcefile: path }),
  /** Jest's own key covers the project's config, which differs between projects and changes with each new test file. */
  getCacheKey: (source, path, { instrument }) =>
    createHash('sha256')
      .update(JSON.stringify([version, OPTIONS, instrument, path]))
      .update(source)
      .digest('hex')
      .slice(0, 32),
};
