/** The code-splitting entry for a group's use of keepers. `keeper-client-lazy-import.ts` decides when it loads. */
export { createKeeperClient } from './create-keeper-client.ts';
export { StoreRequests } from './store-requests.ts';
export { KeeperFiles } from '../../attachments/keeper-files.ts';
export { redact } from '../redaction/redact-chain-range.ts';
