/** A node keeps the port that it once chose. */
import { expect, test } from '@jest/globals';
import { listenAt, listenOnPersistentPort } from '../../../../src/network/peers/links/saved-listen-port.ts';

/** A computer that gives 5000 to whoever wants any port. */
function computer(...busy: number[]) {
  const meta = new Map<string, Uint8Array>();
  const asked: string[] = [];
  const listen = (address: string): Promise<string> => {
    asked.push(address);
    const port = Number(/\d+$/.exec(address));
    if (busy.includes(port)) return Promise.reject(new Error('busy'));
    return Promise.resolve(address.replace(/:0$/, ':5000'));
  };
  const store = {
    readMeta: (key: string) => Promise.resolve(meta.get(key)),
    writeMeta: (key: string, value: Uint8Array) => void meta.set(key, value),
  };
  return { links: { listen }, store, asked, busy };
}

test('a node that chose its port has the same one next time, also if it only listens on this computer', async () => {
  const { links, store, asked } = computer();
  const listen = (): Promise<string> => listenAt(links, store, 'ws://localhost:0', () => undefined);
  expect([await listen(), await listen()]).toEqual(['ws://localhost:5000', 'ws://localhost:5000']);
  expect(await listenOnPersistentPort(links, store)).toEqual(['ws://[::]:5000']);
  expect(asked).toEqual(['ws://localhost:0', 'ws://localhost:5000', 'ws://[::]:5000']);
});

test('if another program has the port meanwhile, the node takes another one', async () => {
  const { links, store, asked, busy } = computer();
  await listenOnPersistentPort(links, store);
  busy.push(5000);
  await listenOnPersistentPort(links, store);
  expect(asked.slice(1)).toEqual(['ws://[::]:5000', 'ws://0.0.0.0:5000', 'ws://[::]:0']);
});

test('a port that the user chose is the only one, and its error is theirs', async () => {
  const { links, store, asked } = computer(7700);
  await expect(listenAt(links, store, 'ws://localhost:7700', () => undefined)).rejects.toThrow('busy');
  expect(asked).toEqual(['ws://localhost:7700']);
});
