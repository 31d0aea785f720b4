/** The code-splitting entry for groups with a schema. `schema-loader.ts` loads it. */
export { checkToSend } from '../../marks/outgoing-data.ts';
export { SchemaFacades } from './schema-facades.ts';
