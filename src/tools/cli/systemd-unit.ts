/** The unit that `hearsay service` prints. It is loaded on demand. */
import { realpath } from 'node:fs/promises';
import { expect } from '../../base/errors.ts';
import { expectPersonName } from '../../node/options/check-options.ts';
import { isPort, listenOptions, MAX_PORT } from './listen-options.ts';
import type { RelayOptions } from './relay/options.ts';
import { line, note, type Terminal } from './terminal-output.ts';

export interface ServiceOptions {
  readonly port: number;
  readonly hostAlias?: string;
  readonly name?: string;
  readonly user: string;
  readonly relay?: true;
}

/** The command of a systemd unit. */
interface Service {
  readonly description: string;
  readonly command: readonly string[];
  readonly options: readonly string[];
  /** More lines of the section `[Service]`. */
  readonly settings: readonly string[];
}

/** The lowest unprivileged TCP port. Binding a lower one needs `CAP_NET_BIND_SERVICE`. */
const FIRST_FREE_PORT = 1_024;
/** File descriptors besides the sockets, mostly for LevelDB. */
const SPARE_FILES = 2_048;
/** The node's directory, which systemd creates for `StateDirectory=hearsay`. */
const DIR = '/var/lib/hearsay';
/** Every user can read a unit, so the database's URL and the seed stand in this file. */
const SECRETS = '/etc/hearsay.env';
/** Paths that `ProtectHome` and `PrivateTmp` hide from the service. */
const HIDDEN = /^\/(home|root|run\/user|tmp|var\/tmp)\//;

/** Sandboxing options of systemd.exec(5). `MemoryDenyWriteExecute` is left out because it breaks V8's JIT. */
const HARDENING: readonly string[] = [
  'UMask=0077',
  'NoNewPrivileges=yes',
  'ProtectSystem=strict',
  'ProtectHome=yes',
  'PrivateTmp=yes',
  'PrivateDevices=yes',
  'ProtectClock=yes',
  'ProtectControlGroups=yes',
  'ProtectHostname=yes',
  'ProtectKernelLogs=yes',
  'ProtectKernelModules=yes',
  'ProtectKernelTunables=yes',
  'ProtectProc=invisible',
  'LockPersonality=yes',
  'RemoveIPC=yes',
  'RestrictNamespaces=yes',
  'RestrictRealtime=yes',
  'RestrictSUIDSGID=yes',
  // Node lists the network interfaces over netlink, so the service needs `AF_NETLINK`.
  'RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK',
  'SystemCallArchitectures=native',
  'SystemCallFilter=@system-service',
  'SystemCallErrorNumber=EPERM',
];

/** @param flags those for `hearsay relay`, each with its values */
export async function printUnit(
  options: ServiceOptions & RelayOptions,
  flags: readonly (readonly string[])[],
  terminal: Terminal,
): Promise<void> {
  await check(options);
  const runs = await serviceOf(options, flags);
  // `hearsay` on the PATH is a symlink, which may lie where the service cannot read.
  const command = await realpath(process.argv[1]!);
  for (const text of unitOf(options, runs, [process.execPath, command])) line(terminal, text);
  if (options.relay === true && options.database !== undefined)
    note(terminal, `Set HEARSAY_DATABASE and HEARSAY_SEED in ${SECRETS}, and let only root read that file.`, 'yellow');
  for (const path of [process.execPath, command].filter((each) => HIDDEN.test(each)))
    note(
      terminal,
      `The service cannot read ${path}. Install Node and hearsay for all users, and print the unit again.`,
      'yellow',
    );
}

/** Rejects options that would make the service fail at every start. */
async function check({ port, hostAlias, name, user }: ServiceOptions): Promise<void> {
  expect(isPort(port) && port > 0, '--port', `to be a whole number from 1 to ${MAX_PORT}`, port);
  expect(/^[a-z_][\w-]{0,30}$/i.test(user), '--user', 'to be the name of a system user', user);
  await listenOptions(hostAlias, 'ws', port);
  if (name !== undefined) expectPersonName(name);
}

async function serviceOf(
  given: ServiceOptions & RelayOptions,
  flags: readonly (readonly string[])[],
): Promise<Service> {
  const { relay, hostAlias, name } = given;
  if (relay === true) {
    const { maxSockets } = (await import('./relay/options.ts')).relayConfig({ ...given, dir: DIR }).ws;
    return {
      description: 'relay',
      command: ['relay'],
      options: flags.filter(([flag]) => flag !== '--database').flat(),
      // A connection that is forwarded to another instance takes a second socket.
      settings:
        given.database === undefined
          ? [`LimitNOFILE=${maxSockets + SPARE_FILES}`]
          : [`LimitNOFILE=${2 * maxSockets + SPARE_FILES}`, `EnvironmentFile=${SECRETS}`],
    };
  }
  expect(flags.length === 0, '--relay', `to be given with ${flags[0]?.[0]}`, relay);
  const options = [
    ...(hostAlias === undefined ? [] : ['--host-alias', hostAlias]),
    ...(name === undefined ? [] : ['--name', name]),
  ];
  return { description: 'keeper and relay', command: ['up', '--daemon'], options, settings: [] };
}

/** @param program the paths of the Node executable and of the `hearsay` script */
function unitOf({ port, user }: ServiceOptions, service: Service, program: readonly string[]): readonly string[] {
  const words = [...program, ...service.command, '--dir', DIR, '--port', String(port), ...service.options];
  const capabilities = port < FIRST_FREE_PORT ? 'CAP_NET_BIND_SERVICE' : '';
  return [
    '[Unit]',
    `Description=hearsay ${service.description}`,
    'Wants=network-online.target',
    'After=network-online.target',
    'StartLimitIntervalSec=0',
    '',
    '[Service]',
    `ExecStart=${words.map(quoted).join(' ')}`,
    `User=${user}`,
    'StateDirectory=hearsay',
    'StateDirectoryMode=0700',
    'SyslogIdentifier=hearsay',
    'Restart=always',
    'RestartSec=10',
    // Exit code 2 is a usage error, which no restart fixes.
    'RestartPreventExitStatus=2',
    'TimeoutStopSec=30',
    ...service.settings,
    `CapabilityBoundingSet=${capabilities}`,
    ...(capabilities === '' ? [] : [`AmbientCapabilities=${capabilities}`]),
    ...HARDENING,
    '',
    '[Install]',
    'WantedBy=multi-user.target',
  ];
}

/** Quotes an argument for systemd.service(5), where `%` begins a specifier and `$` a variable. */
function quoted(word: string): string {
  if (/^[\w./:@=-]+$/.test(word)) return word;
  return word === ';' ? '\\;' : JSON.stringify(word).replace(/[%$]/g, '$&$&');
}
