/** The code-splitting entry for groups with a schema. `schema-loader.ts` loads it. */
export { checkToSend } from '../../marks/strip-undeclared-fields.ts';
export { SchemaFacades } from './schema-facades.ts';
