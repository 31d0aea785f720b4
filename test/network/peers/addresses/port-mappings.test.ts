import { expect, test } from '@jest/globals';
import { PortMappings } from '../../../../src/network/peers/addresses/port-mappings.ts';

type Answer = { readonly host: string; readonly port: number } | undefined;

const RTC = `rtc://0.0.0.0:7701/${'F'.repeat(43)}`;

/** A router whose answers the test gives, by port. */
function stage(listening: readonly string[]): {
  readonly ports: PortMappings;
  readonly kinds: ReadonlyMap<number, readonly string[]>;
  readonly news: boolean[];
  answer(port: number, open: Answer): void;
} {
  const kinds = new Map<number, readonly string[]>();
  const answers = new Map<number, (open: Answer) => void>();
  const news: boolean[] = [];
  const ports = new PortMappings((port, wanted, changed) => {
    kinds.set(port, wanted);
    answers.set(port, changed);
    return () => Promise.resolve();
  });
  ports.open(listening, (isNews) => news.push(isNews));
  return { ports, kinds, news, answer: (port, open) => answers.get(port)?.(open) };
}

test('the router forwards TCP and UDP for ws://, and UDP for rtc://, whose address keeps its fingerprint', () => {
  const { ports, kinds, news, answer } = stage(['ws://0.0.0.0:7700', RTC, 'memory://ann']);
  expect(Object.fromEntries(kinds)).toEqual({ 7700: ['tcp', 'udp'], 7701: ['udp'] });
  answer(7700, { host: '203.0.113.7', port: 7700 });
  answer(7701, { host: '203.0.113.7', port: 9 });
  expect(ports.addresses).toEqual(['ws://203.0.113.7:7700', `rtc://203.0.113.7:9/${'F'.repeat(43)}`]);
  expect([ports.answer, news]).toEqual(['open', [true, false]]);
});

test.each<[Answer, string]>([
  [undefined, 'closed'],
  [{ host: '100.64.0.7', port: 7700 }, 'shared'],
])('after the answer %j nobody is told of an address, and our user reads: %s', (open, answer) => {
  const world = stage(['ws://0.0.0.0:7700']);
  world.answer(7700, { host: '203.0.113.7', port: 7700 });
  world.answer(7700, open);
  expect([world.ports.addresses, world.ports.answer]).toEqual([[], answer]);
});

test('an address counts as proven once somebody from elsewhere came in, until the router has another one', () => {
  const { ports, answer } = stage(['ws://0.0.0.0:7700']);
  const unproven = (): boolean[] => ports.addresses.map((address) => ports.isUnproven(address));
  answer(7700, { host: '203.0.113.7', port: 7700 });
  ports.inboundFrom('192.168.1.9');
  expect(unproven()).toEqual([true]);
  ports.inboundFrom('198.51.100.7');
  expect(unproven()).toEqual([false]);
  answer(7700, { host: '203.0.113.7', port: 7700 });
  expect(unproven()).toEqual([false]);
  answer(7700, { host: '203.0.113.8', port: 7700 });
  expect(unproven()).toEqual([true]);
});
