/**
 * `hearsay store` and `hearsay seen`: inspect a node's database, and export or import a seen-set. The database code is
 * loaded on demand.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import type { Command } from 'commander';
import { expect } from '../../../base/errors.ts';
import { openIdentity } from '../../../transport/identity.ts';
import { homeDirOption, type CommonOptions } from '../shared-command-options.ts';
import { line, note, plainJson, type Terminal } from '../terminal-output.ts';
import { expectWholeLine, textStream } from '../input-text-decoding.ts';

interface SeenOptions extends CommonOptions {
  readonly topic: string;
}

export function addStore(program: Command, terminal: Terminal): void {
  const store = program.command('store').description("look into a node's database");
  store
    .command('inspect')
    .description('print the schema, counts, sizes and any damage as JSON, even while the node is running')
    .addOption(homeDirOption())
    .action(async ({ dir }: CommonOptions) => {
      const { inspectStore } = await import('./database-statistics.ts');
      line(terminal, plainJson(await inspectStore(dir), 2));
    });

  const seen = program
    .command('seen')
    .description('move the list of messages that an agent has seen to another machine');
  const add = (name: string, description: string): Command =>
    seen.command(name).description(description).addOption(homeDirOption()).requiredOption(
      /** That is the name of the app. */
      '-t, --topic <name>',
      "the agent's topic",
    );
  const damaged = ({ message }: Error): void => note(terminal, message, 'yellow');
  add('export', 'print the list as JSON, one id per line; the node must be stopped').action(
    async ({ dir, topic }: SeenOptions) => {
      expect(existsSync(join(dir, 'db')), '--dir', 'to be the directory of a node', dir);
      const { exportSeen } = await import('../../../store/seen/seen-export-import.ts');
      // `pipeline` applies backpressure from a slow reader. There may be a million lines.
      await pipeline(exportSeen(dir, topic, damaged), withNewlines, terminal.output, { end: false });
    },
  );
  add('import', 'add the output of `export`, read from standard input; the node must be stopped').action(
    async ({ dir, topic }: SeenOptions) => {
      const { importSeen } = await import('../../../store/seen/seen-export-import.ts');
      const hasDatabase = existsSync(join(dir, 'db'));
      const isNew = async (): Promise<void> => {
        note(terminal, `These ids apply once the app "${topic}" first runs in ${dir}.`);
        // A node takes a database without an identity for a loss.
        if (!hasDatabase) await openIdentity(dir);
      };
      line(terminal, `${await importSeen(dir, topic, linesOf(terminal), damaged, isNew)} ids`);
    },
  );
}

async function* withNewlines(entries: AsyncIterable<string>): AsyncGenerator<string> {
  for await (const entry of entries) yield `${entry}\n`;
}

/** Creates the readline interface only on iteration, because it drops lines that it reads before then. */
async function* linesOf({ input }: Terminal): AsyncGenerator<string> {
  let number = 0;
  for await (const text of createInterface({ input: textStream(input), crlfDelay: Infinity })) {
    expectWholeLine(text, `Line ${(number += 1)}`);
    yield text;
  }
}
