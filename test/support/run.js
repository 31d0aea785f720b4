/**
 * `npm test`: Jest on the default tiers, unless the arguments name files or tiers, or `PHASE` a phase of CI.
 * `--core` selects the core's files, of all tiers.
 */
import process from 'node:process';
import { installIfNeeded } from '../../scripts/install-if-needed.js';

installIfNeeded();
const { buildArgv, run } = await import('jest');
const { DEFAULT_TIERS } = await import('./tiers.js');

const isCore = process.argv.includes('--core');
if (isCore) process.env['PART'] = 'core';
const args = process.argv.slice(2).filter((arg) => arg !== '--core');
const { _: files, testPathPatterns, selectProjects } = await buildArgv(args);
const phase = process.env['PHASE'] ?? (isCore ? 'all' : 'default');
const hasChosen =
  phase !== 'default' || files.length > 0 || testPathPatterns !== undefined || selectProjects !== undefined;

// As Jest's own command does.
process.env['NODE_ENV'] ??= 'test';
// Workers inherit this. These tests are too short to earn back the time that V8 spends on inlining.
if (!hasChosen) process.execArgv.push('--no-turbo-inlining');
await run(hasChosen ? args : [...args, '--selectProjects', ...DEFAULT_TIERS]);
