/** `hearsay id`, `status` and `peers`: read-only queries about a node. */
import { existsSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from 'commander';
import { HearsayError } from '../../../base/errors.ts';
import { openIdentity } from '../../../transport/identity.ts';
import { HOME, homeDirOption, jsonOption, type CommonOptions } from '../shared-command-options.ts';
import { ask, mistakeIn, startCommandFor } from '../control-client.ts';
import type { NodeStatus, PeerRow } from '../../../extensions/control/request-handler.ts';
import { print, type Terminal } from '../terminal-output.ts';
import { relationText } from './pals.ts';
import { statusLines } from './status-output-formatter.ts';

export function addNode(program: Command, terminal: Terminal): void {
  const add = (name: string, description: string): Command =>
    program.command(name).description(description).addOption(homeDirOption()).addOption(jsonOption());
  add('id', "print the node's peer id, even if it is not running").action(async ({ dir, json }: CommonOptions) => {
    const id = await idOf(dir);
    print(terminal, json, { id }, [id]);
  });
  add('status', 'print a summary of a running node').action(async ({ dir, json }: CommonOptions) => {
    const status = (await ask(dir, { do: 'status' })) as NodeStatus;
    print(terminal, json, status, statusLines(status));
  });
  add('peers', 'list the peers that a running node is connected to').action(async ({ dir, json }: CommonOptions) => {
    for (const peer of (await ask(dir, { do: 'peers' })) as readonly PeerRow[])
      print(terminal, json, peer, [`${peer.id}  ${relationText(peer.relation)}`]);
  });
}

/**
 * Reads a node's peer id. It creates no identity: only the holder of the directory's lock may.
 * @throws HearsayError `HEARSAY_BAD_IDENTITY` if there is no node
 */
export async function idOf(dir: string): Promise<string> {
  await access(join(dir, 'identity')).catch((cause: unknown) => {
    throw noNodeIn(dir, cause);
  });
  return (await openIdentity(dir)).id;
}

/** Refuses a mistyped `--dir`. The default cannot be mistyped, and may be new. */
export function expectNodeIn(dir: string): void {
  if (dir !== HOME && !['db', 'identity', 'name'].some((name) => existsSync(join(dir, name)))) throw noNodeIn(dir);
}

function noNodeIn(dir: string, cause?: unknown): HearsayError {
  const message = mistakeIn(dir) ?? `There is no node in ${dir}. Create one with \`${startCommandFor(dir)}\`.`;
  return new HearsayError('HEARSAY_BAD_IDENTITY', { field: '--dir', message, value: dir, cause });
}
