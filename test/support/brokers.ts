/** Starts Debian's `mosquitto` and `nats-server` on loopback, with MQTT over WebSocket. */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll } from '@jest/globals';
import { freePort } from '../../bench/lib/free-port.js';

export interface Broker {
  readonly url: string;
  readonly port: number;
  /** Sends SIGKILL. */
  kill(): Promise<void>;
  /** Starts it again after `kill`. */
  start(): Promise<void>;
}

export interface Balancer {
  readonly url: string;
  /** The server of each open connection. */
  inUse(): readonly Broker[];
  close(): void;
}

/** Debian installs both where only root's `PATH` looks. */
const env = { ...process.env, PATH: `${process.env['PATH']}${delimiter}/usr/sbin` };
const dir = mkdtempSync(join(tmpdir(), 'hearsay-brokers-'));
const running = new Set<ChildProcess>();

afterAll(async () => {
  await Promise.all([...running].map(kill));
  rmSync(dir, { recursive: true });
});

export async function startMosquitto(login?: { username: string; password: string }): Promise<Broker> {
  const [port, plain] = (await freePorts(2)) as [number, number];
  const passwords = join(dir, `${port}.passwords`);
  if (login) execFileSync('mosquitto_passwd', ['-b', '-c', passwords, login.username, login.password], { env });
  const config = `user ${userInfo().username}
${login ? `password_file ${passwords}` : 'allow_anonymous true'}
set_tcp_nodelay true
listener ${plain} 127.0.0.1
listener ${port} 127.0.0.1
protocol websockets
socket_domain ipv4
`;
  return startBroker('mosquitto', port, config, /mosquitto version \S+ running/);
}

/** One server, or a cluster. */
export async function startNats(count: number): Promise<Broker[]> {
  const ports = await freePorts(3 * count);
  const routes = ports.slice(2 * count);
  const start = (port: number, i: number): Promise<Broker> => {
    const cluster = `cluster {
  name: test, listen: "127.0.0.1:${routes[i]}", routes: [${routes.map((route) => `"nats://127.0.0.1:${route}"`).join()}]
}`;
    const config = `server_name: n${port}
listen: "127.0.0.1:-1"
jetstream { store_dir: "${join(dir, String(port))}" }
mqtt { listen: "127.0.0.1:${ports[count + i]}" }
websocket { listen: "127.0.0.1:${port}", no_tls: true }
${count > 1 ? cluster : ''}
`;
    return startBroker('nats-server', port, config, /Server is ready/);
  };
  return Promise.all(ports.slice(0, count).map(start));
}

/** A TCP load balancer, which gives a cluster one URL. */
export async function startBalancer(brokers: readonly Broker[]): Promise<Balancer> {
  let turn = 0;
  const clients = new Map<Socket, Broker>();
  const server = createServer({ noDelay: true }, (client) => {
    const broker = brokers[turn++ % brokers.length]!;
    const upstream = connect({ host: '127.0.0.1', port: broker.port, noDelay: true });
    clients.set(client, broker);
    upstream.on('close', () => clients.delete(client));
    client.on('error', () => upstream.destroy()).pipe(upstream);
    upstream.on('error', () => client.destroy()).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: urlAt((server.address() as AddressInfo).port),
    inUse: () => [...clients.values()],
    close: () => void server.close(),
  };
}

async function startBroker(command: string, port: number, config: string, ready: RegExp): Promise<Broker> {
  const path = join(dir, `${port}.conf`);
  writeFileSync(path, config);
  let child: ChildProcess;
  const start = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const started = (child = spawn(command, ['-c', path], { env, stdio: ['ignore', 'ignore', 'pipe'] }));
      running.add(started);
      let log = '';
      started.stderr.on('data', (chunk: Buffer) => ready.test((log = log.slice(-4_000) + String(chunk))) && resolve());
      started.once('error', (cause) => reject(new Error(`Install ${command}: see test/README.md.`, { cause })));
      started.once('close', () => {
        running.delete(started);
        reject(new Error(`${command} ended: ${log}`));
      });
    });
  await start();
  return { url: urlAt(port), port, start, kill: () => kill(child) };
}

async function kill(child: ChildProcess): Promise<void> {
  if (running.has(child) && child.kill('SIGKILL')) await once(child, 'close');
}

function urlAt(port: number): string {
  return `ws://127.0.0.1:${port}/mqtt`;
}

function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, freePort));
}
