/** `hearsay/testing`: for testing an app without sockets, or a transport of your own. */
export { MemoryNetwork } from '../../transport/memory.ts';
export type { MemoryNetworkOptions, Schedule } from '../../transport/memory.ts';
export { transportCompliance } from './transport-compliance.ts';
export type { ComplianceCase, TransportUnderTest } from './compliance-case.ts';
