/**
 * `hearsay config`: reads and changes the gossip config of a running agent, on this node or on a peer that lists this
 * node as an admin.
 */
import { Argument, type Command } from 'commander';
import { HearsayError } from '../../../base/errors.ts';
import { DEFAULT_GOSSIP_CONFIG, type GossipConfig } from '../../../wrapper/config.ts';
import { homeDirOption, jsonOption, type CommonOptions } from '../shared-command-options.ts';
import { ask } from '../control-client.ts';
import { UP } from '../../../extensions/control/controlled-node.ts';
import type { ConfigTarget } from '../../../extensions/control/protocol.ts';
import type { PalRow } from '../../../extensions/control/request-handler.ts';
import { note, print, printable, type Terminal } from '../terminal-output.ts';

const FIELDS = Object.keys(DEFAULT_GOSSIP_CONFIG) as readonly (keyof GossipConfig)[];

/** Parameters of `hearsay up` itself. `config get` shows them when asked by name. */
const UP_FIELDS: readonly string[] = ['period', 'update', 'connect'];

const LABEL = 'label:';

/** Formats a config value in the syntax that `hearsay config set` accepts. */
export function settingText(value: GossipConfig[keyof GossipConfig]): string {
  return typeof value === 'object' ? printable(`${LABEL}${value.label}`) : String(value);
}

interface ConfigOptions extends CommonOptions {
  readonly topic?: string;
  readonly peer?: string;
}

export function addConfig(program: Command, terminal: Terminal): void {
  const config = program
    .command('config')
    .description(
      `read and change the gossip config of a running agent: ${FIELDS.join(', ')}; and of \`hearsay up\`: ${UP_FIELDS.join(', ')}`,
    );
  const fieldArgument = (name: string): Argument => new Argument(name, 'the field').choices([...FIELDS, ...UP_FIELDS]);
  const show = (found: unknown, only: string | undefined, asJson: true | undefined): void => {
    if (only !== undefined && UP_FIELDS.includes(only)) {
      const value = (found as Readonly<Record<string, unknown>>)[only];
      return print(terminal, asJson, { [only]: value }, [printable(`${only} ${String(value)}`)]);
    }
    // A peer's config may have its fields in another order, so print them in the order of `FIELDS`.
    const fields = FIELDS.filter((name) => only === undefined || name === only).map(
      (name) => [name, (found as GossipConfig)[name]] as const,
    );
    print(
      terminal,
      asJson,
      Object.fromEntries(fields),
      fields.map(([name, value]) => `${name} ${settingText(value)}`),
    );
  };
  withOptions(
    config.command('get').description('print the config, or one field of it').addArgument(fieldArgument('[field]')),
  ).action(async (only: string | undefined, options: ConfigOptions) => {
    show(await ask(options.dir, { do: 'config-get', ...targetOf(options, only) }), only, options.json);
  });
  withOptions(
    config
      .command('set')
      .description('change a field immediately: permanently, or for those of `hearsay up` until it ends')
      .addArgument(fieldArgument('<field>'))
      .argument('<value>', `its new value; for hear and tell also ${LABEL}<name>`),
  ).action(async (name: string, value: string, options: ConfigOptions) => {
    show(
      await ask(options.dir, {
        do: 'config-set',
        ...targetOf(options, name),
        change: { [name]: valueOf(name, value) },
      }),
      name,
      options.json,
    );
    if (options.peer === undefined && value.startsWith(LABEL))
      await warnIfUnused(terminal, options.dir, value.slice(LABEL.length));
  });
}

async function warnIfUnused(terminal: Terminal, dir: string, label: string): Promise<void> {
  const pals = (await ask(dir, { do: 'pals', list: null })) as readonly PalRow[];
  if (!pals.some(({ lists }) => lists.includes(label)))
    note(terminal, `Nobody has the label "${printable(label)}" yet. See \`hearsay pals list\`.`, 'yellow');
}

function withOptions(command: Command): Command {
  return command
    .addOption(homeDirOption())
    .option(
      /** That is the name of the app. It is required if several are running. */
      '-t, --topic <name>',
      "the agent's topic (default: the one that is running)",
    )
    .option('--peer <id>', 'use the config of that node, which must have ours as an --admin', (text) => text.trim())
    .addOption(jsonOption());
}

function targetOf({ topic, peer }: ConfigOptions, field = ''): ConfigTarget {
  return { topic: UP_FIELDS.includes(field) ? UP : (topic ?? null), peer: peer ?? null };
}

/** Parses the value of `config set` by its field's type. The agent that receives the change checks the range. */
function valueOf(field: string, text: string): unknown {
  if (field === 'connect') return text.split(',').filter((address) => address !== '');
  if (field === 'period') return text.trim() === '' || !Number.isFinite(Number(text)) ? text : Number(text);
  if (text.startsWith(LABEL)) return { label: text.slice(LABEL.length) };
  if (field === 'hops') {
    const value = text.trim() === '' ? NaN : Number(text);
    if (Number.isInteger(value)) return value;
    throw new HearsayError('HEARSAY_BAD_CONFIG', { field, rule: 'to be an integer', value: text });
  }
  return (field === 'pass' || field === 'update') && (text === 'true' || text === 'false') ? text === 'true' : text;
}
