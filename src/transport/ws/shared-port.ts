/** Finds out whether a worker of `node:cluster` shares a listening port with others, which then take its callers. */
import { once } from 'node:events';
import type { Server } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';

/** The primary deals connections to its workers in turn, so only a lone worker gets several in a row (our choice). */
const PROBES = 4;
const PROBE_MS = 1_000;

export async function sharedPortsOf(servers: Iterable<Server>): Promise<readonly number[]> {
  const ports: number[] = [];
  for (const server of servers) {
    const at = server.address() as AddressInfo;
    if (await mayBeShared(server, at)) ports.push(at.port);
  }
  return ports;
}

/** A worker has no list of the others, so it connects to its own port. `true` unless that shows it to be alone. */
async function mayBeShared(server: Server, at: AddressInfo): Promise<boolean> {
  // Only a process with a channel to its parent can be a worker, and the module takes time to load.
  if (process.send === undefined || !(await import('node:cluster')).default.isWorker) return false;
  // There the system chooses the worker, and may prefer one.
  if ((process.env['NODE_CLUSTER_SCHED_POLICY'] ?? (process.platform === 'win32' ? 'none' : 'rr')) !== 'rr')
    return true;
  for (let probe = 0; probe < PROBES; probe += 1) if (!(await arrivesHere(server, at))) return server.listening;
  return false;
}

async function arrivesHere(server: Server, at: AddressInfo): Promise<boolean> {
  const arrived = new Set<number | undefined>();
  const note = ({ remotePort }: Socket): void => void arrived.add(remotePort);
  server.on('connection', note);
  const host = { '0.0.0.0': '127.0.0.1', '::': '127.0.0.1' }[at.address] ?? at.address;
  const socket = connect(at.port, host);
  const signal = AbortSignal.timeout(PROBE_MS);
  try {
    await once(socket, 'connect', { signal });
    const { localPort } = socket;
    // Whichever worker gets the connection closes it in turn.
    await once(socket.resume().end(), 'close', { signal });
    return arrived.has(localPort);
  } catch {
    return false;
  } finally {
    socket.destroy();
    server.off('connection', note);
  }
}
