/** The code-splitting entry for a group's use of keepers. `keeper-client-lazy-import.ts` decides when it loads. */
export { createKeeperClient } from './create-keeper-client.ts';
export { StoreRequests } from './keeper-request-sender.ts';
export { KeeperFiles } from '../../attachments/keeper-file-transfer.ts';
export { redact } from '../redaction/redact-chain-range.ts';
export { offlineText } from './keeper-status-text.ts';
export { connectionsOf } from './keeper-connection-pool.ts';
export { memberStoreClient } from '../server/member-hosted-store-client.ts';
