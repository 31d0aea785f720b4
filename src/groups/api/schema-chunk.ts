/** The code-splitting entry for groups with a schema. `schema-validator-lazy-import.ts` loads it. */
export { checkToSend } from '../../marks/strip-undeclared-fields.ts';
export { SchemaValidatingGroupViews } from './schema-validating-group-views.ts';
