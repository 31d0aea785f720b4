import { randomBytes } from 'node:crypto';
import { beforeAll, describe, test } from '@jest/globals';
import { mqttTransport } from '../../../src/integrations/mqtt/index.ts';
import { transportCompliance, type TransportUnderTest } from '../../../src/tools/testing/index.ts';
import { startMosquitto, startNats } from '../../support/brokers.ts';

describe.each([
  ['mosquitto', () => startMosquitto()],
  ['nats-server', async () => (await startNats(1))[0]!],
])('the MQTT transport on %s', (_name, start) => {
  let url: string;
  beforeAll(async () => void ({ url } = await start()));

  async function make(): Promise<TransportUnderTest> {
    const [dialler, listener] = [mqttTransport([url]), mqttTransport([url])];
    return {
      transport: { ...listener, dial: dialler.dial },
      listenAddress: () => `mqtt+${url}/to/${randomBytes(16).toString('hex')}`,
      dispose: async () => undefined,
    };
  }

  test.concurrent.each(transportCompliance)('$name', ({ run }) => run(make));
});
