/** `state` among friends, in the build that `--baseline` names. */
import process from 'node:process';
import { BASELINE_VARIABLE, importBaseline, importBuild } from '../lib/baseline.js';
import { editorsOf } from './hearsay/store.js';

export const member = editorsOf(await importBaseline(), await importBuild(process.env[BASELINE_VARIABLE], './stores'));
