/** The code-splitting entry for a group's use of keepers. `keeper-loader.ts` decides when it loads. */
export { FormerKeepers } from './former-keepers.ts';
export { KeeperSync } from './keeper-sync.ts';
export { KeeperFiles } from '../../attachments/keeper-files.ts';
export { redact } from '../redaction/redact.ts';
export { Uploads } from '../redaction/upload-index.ts';
