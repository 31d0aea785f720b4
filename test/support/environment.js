/**
 * The Jest environment that all test files of a worker share, and with it the modules that runtime.js keeps. Its global
 * object is an ordinary one: Jest's own hides behind a proxy, which makes each look at a global as slow as a call.
 */
import { relative } from 'node:path';
import { constants, createContext } from 'node:vm';
import { ModernFakeTimers } from '@jest/fake-timers';
import { ModuleMocker } from 'jest-mock';
import { installCommonGlobals } from 'jest-util';
import { startTiming } from './file-times.js';

/** Reading them prints a warning. */
const LEFT_OUT = ['localStorage', 'sessionStorage'];

/** A new realm with Node's globals. */
function createGlobal() {
  const global = createContext(constants.DONT_CONTEXTIFY);
  for (const name of Object.getOwnPropertyNames(globalThis))
    if (!(name in global) && !LEFT_OUT.includes(name)) global[name] = globalThis[name];
  // Node's own functions return bytes of the outer realm.
  Object.assign(global, { global, ArrayBuffer, Uint8Array });
  global.Error.stackTraceLimit = 100;
  return global;
}

class Environment {
  global = createGlobal();
  endTiming;
  #before;

  constructor({ projectConfig: config }) {
    installCommonGlobals(this.global, config.globals, 'off');
    this.moduleMocker = new ModuleMocker(this.global);
    this.fakeTimersModern = new ModernFakeTimers({ config, global: this.global });
  }

  getVmContext() {
    return this.global;
  }

  exportConditions() {
    return ['node', 'node-addons'];
  }

  async setup() {
    this.#before ??= Object.getOwnPropertyDescriptors(this.global);
  }

  /** Takes back what a test file changed. */
  async teardown() {
    this.endTiming?.();
    this.fakeTimersModern.dispose();
    for (const key of Reflect.ownKeys(this.global))
      if (!Object.hasOwn(this.#before, key)) Reflect.deleteProperty(this.global, key);
    for (const [key, descriptor] of Object.entries(this.#before))
      if (descriptor.configurable) Object.defineProperty(this.global, key, descriptor);
  }
}

let shared;

export default function environment(configs, { testPath }) {
  shared ??= new Environment(configs);
  shared.endTiming = startTiming(relative(configs.projectConfig.rootDir, testPath));
  return shared;
}
