/**
 * A transport that uses MQTT brokers as circuit relays (docs/protocol/links.md#mqtt-brokers). Its addresses end in
 * `/to/<call>` as a relay's do, so the node treats its links as relayed, and upgrades them by hole punching.
 */
import { expectOptions } from '../../base/argument-checks.ts';
import { systemClock } from '../../base/clock.ts';
import { primitives } from '../../base/crypto/index.ts';
import { expect, HearsayError } from '../../base/errors.ts';
import { parseAddress } from '../../transport/address/address.ts';
import { BROKER_PREFIX, isBrokerAddress, relayAddress } from '../../transport/address/url-paths.ts';
import type { Transport } from '../../transport/transport.ts';
import { CircuitMultiplexer } from './circuit-multiplexer.ts';
import { callOf } from './circuit-packets.ts';
import type { MqttBroker } from './mqtt-client.ts';
import { countListed, dialAtAny, joinListeners } from './spare-brokers.ts';

/** A node holds a connection to each (our choice). */
const MAX_BROKERS = 4;
const MAX_LOGIN_LENGTH = 16_384;
const BROKER_FIELDS: readonly string[] = ['url', 'username', 'password'];

/**
 * Connects nodes that cannot be dialled, such as web pages, through MQTT brokers. The node listens at each of them, and
 * contacts no other broker. Links stay encrypted end to end.
 * @param brokers one to four WebSocket URLs, or objects with a login. Two nodes need one URL in common
 * @beta
 * @example createNode({ dir, transports: [mqttTransport(['wss://broker.example/mqtt']), rtcTransport()] })
 * @throws HearsayError `HEARSAY_BAD_CONFIG`, `HEARSAY_BAD_ADDRESS`
 */
export function mqttTransport(brokers: readonly (string | MqttBroker)[]): Transport {
  const isList = Array.isArray(brokers) && brokers.length >= 1 && brokers.length <= MAX_BROKERS;
  // Only the kind of value is shown, since it may hold a password.
  const kind = Array.isArray(brokers) ? `a list of ${brokers.length}` : typeof brokers;
  expect(isList, 'brokers', `to be a list of 1 to ${MAX_BROKERS} URLs such as 'wss://broker.example/mqtt'`, kind);
  const multiplexers = new Map(
    Array.from(brokers, checkBroker).map((broker) => [
      BROKER_PREFIX + broker.url,
      new CircuitMultiplexer(broker, systemClock),
    ]),
  );
  const names = [...multiplexers.keys()];
  const spares = [...multiplexers.values()].slice(countListed(names));
  const resolve = (address: string): { at: string; call: string | undefined; ways: CircuitMultiplexer[] } => {
    const [at = '', call] = address.split(/\/to\/(?=[0-9a-f]{32}$)/);
    const multiplexer = multiplexers.get(at);
    if (multiplexer === undefined) throw isBrokerAddress(address) ? notListed(at) : badAddress(address);
    return { at, call, ways: [multiplexer, ...(at === names[0] ? spares : [])] };
  };
  return {
    schemes: [`${BROKER_PREFIX}ws`, `${BROKER_PREFIX}wss`],
    brokers: names,
    listen: async (address, onConnection, _onVisitor, secret, onRefused = () => undefined) => {
      const { at, call = callOf(secret ?? primitives().randomBytes(32), at), ways } = resolve(address);
      return joinListeners(ways.map((way) => way.listen(relayAddress(at, call), call, { onConnection, onRefused })));
    },
    dial: async (address, signal) => {
      const { call, ways } = resolve(address);
      if (call === undefined) throw badAddress(address);
      return dialAtAny(ways, address, call, signal);
    },
  };
}

function checkBroker(given: string | MqttBroker): MqttBroker {
  const broker = typeof given === 'string' ? { url: given } : given;
  expect(!Array.isArray(broker), 'broker', 'to be a URL or an object', 'a list');
  expectOptions(broker, BROKER_FIELDS, 'broker');
  const { username, password } = broker;
  for (const [field, value] of Object.entries({ username, password })) {
    const fits = value === undefined || (typeof value === 'string' && value.length <= MAX_LOGIN_LENGTH);
    expect(fits, field, `to be a string of at most ${MAX_LOGIN_LENGTH} characters`, typeof value);
  }
  expect(password === undefined || username !== undefined, 'username', 'to be given with a `password`', username);
  expect(typeof broker.url === 'string', 'url', 'to be a string', typeof broker.url);
  const { url, scheme, peer } = parseAddress(broker.url);
  if (!['ws', 'wss'].includes(scheme) || peer !== undefined) {
    const rule = "to be the broker's WebSocket URL, such as wss://broker.example:8884/mqtt";
    throw new HearsayError('HEARSAY_BAD_ADDRESS', { field: 'broker', rule, value: broker.url });
  }
  return { url, username, password };
}

function notListed(at: string): HearsayError {
  const url = at.slice(BROKER_PREFIX.length);
  const message = `This node does not use the MQTT broker ${url}. Give both nodes the same URL in \`mqttTransport\`.`;
  return new HearsayError('HEARSAY_NOT_SUPPORTED', { field: 'address', message, value: url });
}

function badAddress(address: string): HearsayError {
  const rule = 'to be an address at an MQTT broker, as in `node.addresses`';
  return new HearsayError('HEARSAY_BAD_ADDRESS', { field: 'address', rule, value: address });
}
