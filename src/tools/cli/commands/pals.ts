/** `hearsay pals`: adds, removes and lists the pals of a running node. */
import type { Command } from 'commander';
import { homeDirOption, jsonOption, type CommonOptions } from '../shared-command-options.ts';
import { ask } from '../control-client.ts';
import { isMeantAsLink } from '../../../node/control/control-channel.ts';
import type { PalRelation, PalRow } from '../../../node/control/request-handler.ts';
import { note, print, printable, type Terminal } from '../terminal-output.ts';
import { addNearby } from './nearby.ts';

export function addPals(program: Command, terminal: Terminal): void {
  const pals = program.command('pals').description('add, remove and list the pals of a running node');
  pals
    .command('meet')
    .description('add a peer, or accept an invite, which makes you pals of each other')
    .argument('<peer>', 'a peer id or an invite', (text) => text.trim())
    .argument('[lists...]', 'your own labels for the peer')
    .addOption(homeDirOption())
    .action(async (peer: string, lists: readonly string[], { dir }: CommonOptions) => {
      if (!isMeantAsLink(peer)) return void (await ask(dir, { do: 'meet', peer, lists }));
      const inviter = (await ask(dir, { do: 'redeem', link: peer })) as string;
      if (lists.length > 0) await ask(dir, { do: 'meet', peer: inviter, lists });
      note(terminal, `You and ${inviter} are now pals.`);
    });
  addNearby(pals, terminal);
  pals
    .command('part')
    .description('remove a peer, or only some of its labels')
    .argument('<peer>', 'a peer id', (text) => text.trim())
    .argument('[lists...]', 'the labels to remove')
    .addOption(homeDirOption())
    .action(async (peer: string, lists: readonly string[], { dir }: CommonOptions) => {
      // Only the node knows which person an id stands for, so compare the counts.
      const before = await countLabels(dir, lists);
      await ask(dir, { do: 'part', peer, lists });
      const after = await countLabels(dir, lists);
      for (const label of lists.filter((_, i) => before[i] === after[i]))
        note(terminal, `That peer has no label "${printable(label)}". See \`hearsay pals list\`.`, 'yellow');
    });
  pals
    .command('list')
    .description('list targets (you added them), leeches (they added you) and mutuals (both)')
    .argument('[list]', 'only those with this label')
    .addOption(homeDirOption())
    .addOption(jsonOption())
    .action(async (list: string | undefined, { dir, json }: CommonOptions) => {
      for (const pal of (await ask(dir, { do: 'pals', list: list ?? null })) as readonly PalRow[])
        print(terminal, json, pal, [palLine(pal)]);
    });
}

async function countLabels(dir: string, labels: readonly string[]): Promise<readonly number[]> {
  const pals = (await ask(dir, { do: 'pals', list: null })) as readonly PalRow[];
  return labels.map((label) => pals.filter(({ lists }) => lists.includes(label)).length);
}

function palLine({ id, relation, connected, lists, name, devices }: PalRow): string {
  return [
    id,
    relationText(relation).padEnd('mutual'.length),
    connected ? 'connected' : 'away',
    ...(lists.length > 0 ? [`[${lists.join(', ')}]`] : []),
    ...(name === undefined ? [] : [printable(name)]),
    ...(devices === undefined ? [] : [`(${devices.length} devices)`]),
  ].join('  ');
}

/** Names a peer's relation for people. JSON output has the API's names instead. */
export function relationText(relation: PalRelation): string {
  return relation === 'leeche' ? 'added you' : relation;
}
