/** Warns root before a command writes into another user's directory. A refusal would break scripts that work. */
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from 'commander';
import { DATABASE_FOLDER } from '../../store/database/abstract-level-operations.ts';
import { isRunning } from './control-client.ts';
import { note, type Terminal } from './terminal-output.ts';

export async function warnRoot(command: Command, terminal: Terminal): Promise<void> {
  const { dir } = command.optsWithGlobals<{ readonly dir?: string }>();
  // `service` only prints the directory's name.
  if (process.geteuid?.() !== 0 || dir === undefined || command.name() === 'service') return;
  const { uid } = await stat(join(dir, DATABASE_FOLDER)).catch(() => ({ uid: 0 }));
  if (uid === 0 || (await isRunning(dir))) return;
  const risk = `${dir} belongs to another user, whose node may fail to open the files that root leaves there.`;
  note(
    terminal,
    `${risk} Run commands with \`sudo -u '#${uid}'\`, and give the files back with \`chown -R ${uid}\`.`,
    'yellow',
  );
}
