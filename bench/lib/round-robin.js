/** A TCP load balancer on loopback, which can also imitate a partition. The tests use this too. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** @param {readonly number[]} targets */
export async function startRoundRobin(targets = []) {
  const sockets = new Set();
  let turn = 0;
  let isCut = false;
  const track = (/** @type {import('node:net').Socket} */ socket) => {
    sockets.add(socket);
    return socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
  };
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => {
    track(client);
    if (isCut) return;
    turn += 1;
    const port = Number(balancer.targets[turn % balancer.targets.length]);
    const upstream = track(connect({ host: '127.0.0.1', port, noDelay: true }));
    client.on('error', () => upstream.destroy()).pipe(upstream);
    upstream.on('error', () => client.destroy()).pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const balancer = {
    port: /** @type {import('node:net').AddressInfo} */ (server.address()).port,
    targets,
    cut() {
      isCut = true;
      for (const socket of sockets) socket.unpipe().pause();
    },
    heal() {
      isCut = false;
    },
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  return balancer;
}
