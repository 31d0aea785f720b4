/** Resolves the option `dir` on Node. */
import { resolve } from 'node:path';

/** Only warns of `~` and URLs: to expand them would part existing programs from their data. */
export function absoluteDir(dir: string): string {
  const path = resolve(dir);
  if (/^(~|file:)([/\\]|$)/i.test(dir))
    process.emitWarning(
      `\`dir\` expands neither ~ nor URLs, so "${dir}" means ${path}. To keep that directory, give its full path. Otherwise move it, and use os.homedir() or url.fileURLToPath().`,
      { code: 'HEARSAY_LITERAL_DIR' },
    );
  return path;
}
