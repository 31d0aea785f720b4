/** The values that the package exports for every node, whichever apps it runs. */
export { fact, forget, kick, leave, poke, refuse, rest, save, wait, watch } from '../base/agent.ts';
export { HearsayError } from '../base/errors.ts';
export { isPeerId, peerId } from '../base/ids.ts';
export { DEFAULT_LIMITS } from '../base/limits.ts';
export { bridge } from './topics/bridge.ts';
export { roomOf } from './topics/room-link.ts';
export { verifyAgent } from '../base/agent-signature-verifier.ts';
export { createIdentity, identityFromSeed, openIdentity } from '../transport/identity.ts';
export { MemoryNetwork } from '../transport/memory-transport.ts';
export { rtcTransport } from '../transport/rtc/rtc-transport.ts';
export { wsTransport } from '../transport/ws/ws-transport.ts';
