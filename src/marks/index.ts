/** The functions of marks that the package exports. */
export { defineAgent } from './define-agent.ts';
export { defineMarks } from './define-marks.ts';
