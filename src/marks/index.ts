/** The package's exports from `marks`. */
export { defineAgent } from './define-agent.ts';
export { defineMarks } from './define-marks.ts';
