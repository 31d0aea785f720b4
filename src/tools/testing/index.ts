/** `hearsay/testing`: an in-memory network for testing apps, and the compliance suite for your own transport. */
export { MemoryNetwork } from '../../transport/memory-transport.ts';
export type { MemoryNetworkOptions, Schedule } from '../../transport/memory-transport.ts';
export { transportCompliance } from './transport-compliance.ts';
export type { ComplianceCase, TransportUnderTest } from './compliance-test-harness.ts';
