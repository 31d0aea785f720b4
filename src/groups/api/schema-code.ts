/** The code-splitting entry for groups with a schema. `schema-loader.ts` loads it. */
export { checkToSend } from '../../marks/check-to-send.ts';
export { SchemaFaces } from './schema-faces.ts';
