import os from 'node:os';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { onWake, resetWake } from '../../../src/base/platform/wake-detector.ts';

let woken = 0;
let stop: () => void = () => undefined;
const hosts = (address: string): ReturnType<typeof os.networkInterfaces> => ({
  wifi: [
    {
      address,
      family: 'IPv4',
      internal: false,
      netmask: '255.255.255.0',
      mac: '00:00:00:00:00:00',
      cidr: `${address}/24`,
    },
  ],
});
let interfaces = jest.spyOn(os, 'networkInterfaces');

beforeEach(() => {
  jest.useFakeTimers();
  interfaces = jest.spyOn(os, 'networkInterfaces').mockReturnValue(hosts('192.168.1.7'));
  woken = 0;
  stop = onWake(() => (woken += 1));
});

afterEach(() => {
  stop();
  jest.useRealTimers();
  jest.restoreAllMocks();
});

test('on a computer that stays awake and where it is, nothing happens', () => {
  jest.advanceTimersByTime(60_000);
  expect(woken).toBe(0);
});

test('another address is noticed within two seconds, once', () => {
  interfaces.mockReturnValue(hosts('10.0.0.7'));
  jest.advanceTimersByTime(2_000);
  expect(woken).toBe(1);
  jest.advanceTimersByTime(60_000);
  expect(woken).toBe(1);
});

test('a system that refuses to list its networks for a while wakes nobody', () => {
  interfaces.mockImplementation(() => {
    throw new Error('uv_interface_addresses returned Unknown system error 24');
  });
  jest.advanceTimersByTime(10_000);
  interfaces.mockReturnValue(hosts('192.168.1.7'));
  jest.advanceTimersByTime(10_000);
  expect(woken).toBe(0);
});

test('after a night of sleep, the first look notices it', () => {
  jest.setSystemTime(Date.now() + 8 * 3_600_000);
  jest.advanceTimersByTime(2_000);
  expect(woken).toBe(1);
  jest.advanceTimersByTime(60_000);
  expect(woken).toBe(1);
});

test('a clock that is set back is noticed, too', () => {
  jest.setSystemTime(Date.now() - 5 * 3_600_000);
  jest.advanceTimersByTime(2_000);
  expect(woken).toBe(1);
});

test('who stopped listening is not called, and nobody looks any more', () => {
  stop();
  expect(jest.getTimerCount()).toBe(0);
});

test('after a reset, a listener that was never removed does not keep new listeners on its interval', () => {
  stop();
  jest.useRealTimers();
  const stopLeftover = onWake(() => (woken += 100));
  resetWake();
  jest.useFakeTimers();
  stop = onWake(() => (woken += 1));
  stopLeftover();
  interfaces.mockReturnValue(hosts('10.0.0.7'));
  jest.advanceTimersByTime(2_000);
  expect(woken).toBe(1);
});
