/** `hearsay invite` and `uninvite`: create and revoke invites on a running node. */
import type { Command } from 'commander';
import { expect } from '../../../base/errors.ts';
import { homeDirOption, jsonOption, parseNumber, type CommonOptions } from '../shared-command-options.ts';
import { ask } from '../control-client.ts';
import { showCode } from '../qr-code.ts';
import { note, print, type Terminal } from '../terminal-output.ts';

const DAY_MS = 24 * 60 * 60 * 1_000;
const MAX_DAYS = 30;

interface InviteOptions extends CommonOptions {
  readonly days: number;
  readonly people: number;
  readonly qr?: true;
}

export function addInvites(program: Command, terminal: Terminal): void {
  program
    .command('invite')
    .description('print an invite: whoever runs `hearsay pals meet <invite>` becomes a pal')
    .option('--people <count>', 'how many people can use it, at most 32', parseNumber, 1)
    .option('--days <count>', `days until it expires, at most ${MAX_DAYS}`, parseNumber, 7)
    .option('--qr', 'also show it as a QR code')
    .addOption(homeDirOption())
    .addOption(jsonOption())
    .action(async ({ dir, days, people, json, qr }: InviteOptions) => {
      expect(days > 0 && days <= MAX_DAYS, '--days', `to be more than 0 and at most ${MAX_DAYS}`, days);
      const ttlMs = Math.round(days * DAY_MS);
      const link = (await ask(dir, { do: 'invite', ttlMs, people })) as string;
      if (qr === true) await showCode(terminal, link);
      print(terminal, json, { link }, [link]);
    });
  program
    .command('uninvite')
    .description('take back an invite, also to a group, or all of them')
    .argument('[invite]', 'without it, all invites of the node end')
    .addOption(homeDirOption())
    .action(async (link: string | undefined, { dir }: CommonOptions) => {
      await ask(dir, { do: 'uninvite', link });
      note(terminal, link === undefined ? 'Nobody can use your invites any more.' : 'Nobody else can use this invite.');
    });
}
