/** `hearsay/mqtt`: a transport through MQTT brokers. */
export { mqttTransport } from './mqtt-transport.ts';
export type { MqttBroker } from './mqtt-client.ts';
