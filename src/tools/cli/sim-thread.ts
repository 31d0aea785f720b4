/**
 * Runs the simulator in a worker thread, which can have a larger heap. Most objects of a simulation are messages in
 * flight. They outlive V8's default young generation, and would be copied twice before they are collected.
 */
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { HearsayError, type ErrorCode, type ErrorDetails } from '../../base/errors.ts';
import type { Scenario, SimulateOptions, SimulationResult } from '../sim/index.ts';

/** Three semi-spaces of 128 MiB. With Node's default of 16 MiB, 10,000 nodes take 56 s instead of 46. */
const YOUNG_GENERATION_MB = 384;
/** The worker's heap limit: 100,000 simulated nodes need 4 GB, and Node's default depends on the machine. */
const OLD_GENERATION_MB = 16_384;

interface Task {
  readonly scenario: Scenario;
  readonly options: SimulateOptions;
}

type ThreadMessage =
  | { readonly type: 'progress'; readonly text: string }
  | { readonly type: 'result'; readonly result: SimulationResult }
  | { readonly type: 'refused'; readonly code: ErrorCode; readonly details: ErrorDetails };

/** @throws HearsayError `HEARSAY_BAD_CONFIG` */
export async function simulateInThread(
  scenario: Scenario,
  { progress, ...options }: SimulateOptions,
): Promise<SimulationResult> {
  const task: Task = { scenario, options };
  const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB, maxOldGenerationSizeMb: OLD_GENERATION_MB };
  const worker = new Worker(new URL(import.meta.url), { workerData: task, resourceLimits });
  return new Promise((resolve, reject) => {
    worker.on('error', reject).on('message', (report: ThreadMessage) => {
      if (report.type === 'progress') progress?.(report.text);
      else if (report.type === 'result') resolve(report.result);
      else reject(new HearsayError(report.code, report.details));
    });
  });
}

/** The worker thread's entry point. */
async function run({ scenario, options }: Task, report: (report: ThreadMessage) => void): Promise<void> {
  const { simulate } = await import('../sim/index.ts');
  try {
    report({
      type: 'result',
      result: simulate(scenario, { ...options, progress: (text) => report({ type: 'progress', text }) }),
    });
  } catch (error) {
    if (!(error instanceof HearsayError)) throw error;
    const { code, field, message, value } = error;
    report({ type: 'refused', code, details: { field, message, value } });
  }
}

if (!isMainThread) void run(workerData as Task, (report) => parentPort?.postMessage(report));
