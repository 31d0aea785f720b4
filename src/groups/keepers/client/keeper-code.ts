/** The code-splitting entry for a group's use of keepers. `keeper-loader.ts` decides when it loads. */
export { FormerKeepers } from './former-keepers.ts';
export { Keeping } from './keeping.ts';
export { KeptFiles } from '../../attachments/kept-files.ts';
export { redact } from '../redaction/redact.ts';
export { Uploads } from '../redaction/uploads.ts';
