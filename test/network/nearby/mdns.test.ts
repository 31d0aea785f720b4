/** The mDNS adapter, on a mock socket and mock network interfaces. */
import { EventEmitter } from 'node:events';
import os from 'node:os';
import { afterEach, expect, jest, test } from '@jest/globals';
import { SERVICE } from '../../../src/network/nearby/dns-sd-record.ts';
import { Mdns } from '../../../src/network/nearby/mdns.ts';

afterEach(() => void jest.restoreAllMocks());

test('an announcement counts only if it comes from loopback or from a subnet of this computer', () => {
  const own = { address: '192.168.1.20', netmask: '255.255.255.0', mac: '', internal: false, cidr: null };
  jest.spyOn(os, 'networkInterfaces').mockReturnValue({ eth0: [{ ...own, family: 'IPv4' }] });
  const socket = new EventEmitter();
  const heard: string[] = [];
  new Mdns(() => socket as never, [own.address], {
    onQuery: () => undefined,
    onAnnouncement: (host) => void heard.push(host),
    onError: () => undefined,
  });
  const answers = [{ name: `a.${SERVICE}`, type: 'SRV', ttl: 120, data: { port: 7700 } }];
  for (const address of ['192.168.1.7', '192.168.2.7', '203.0.113.9', '127.0.0.1'])
    socket.emit('response', { answers }, { address });
  expect(heard).toEqual(['192.168.1.7', '127.0.0.1']);
});

test('each service of a response counts, also among its additional records', () => {
  const socket = new EventEmitter();
  const heard: unknown[] = [];
  new Mdns(() => socket as never, ['127.0.0.1'], {
    onQuery: () => undefined,
    onAnnouncement: (_host, { port, text }) => void heard.push([port, text]),
    onError: () => undefined,
  });
  const serviceAt = (port: number, name = `${port}.${SERVICE}`) => [
    { name, type: 'SRV', ttl: 120, data: { port } },
    { name, type: 'TXT', ttl: 120, data: [`n=${port}`] },
  ];
  const additionals = [...serviceAt(3), ...serviceAt(4, 'printer._ipp._tcp.local')];
  socket.emit('response', { answers: [...serviceAt(1), ...serviceAt(2)], additionals }, { address: '127.0.0.1' });
  expect(heard).toEqual([1, 2, 3].map((port) => [port, [`n=${port}`]]));
});
