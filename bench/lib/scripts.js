/** Finds the benchmarks that are programs of their own. A new file in one of the folders needs no registration. */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';

const SUBJECTS = ['gossip', 'stores', 'groups', 'relay', 'pages'];

/** The path of each script, by its name. */
export const scripts = new Map(
  SUBJECTS.flatMap((subject) => {
    const folder = join(import.meta.dirname, '..', subject);
    const files = readdirSync(folder).filter((file) => file.endsWith('.js'));
    return files.map((file) => [basename(file, '.js'), join(folder, file)]);
  }),
);
