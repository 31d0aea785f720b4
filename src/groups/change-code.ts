/** The code-splitting entry for the calls that remove, leave or change roles. */
export { Departures } from './departures.ts';
export { RoleCalls } from './roles/role-calls.ts';
export { CHANGE_REFUSALS } from './roles/role-changes.ts';
