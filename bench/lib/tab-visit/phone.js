/** A Chromium with a lasting profile, which opens lend and measures its main thread. Linux only. */
import { writeFileSync } from 'node:fs';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';
import { treePeakMib } from '../machine.js';
import { PAGE_URL } from './servers.js';

const MAX_VISIT_MS = 1_200_000;
/** Without these, pages of the browser itself would keep the machine busy. */
const UNWANTED =
  'WebUIOmniboxPopup,WebUIOmniboxAimPopup,InitialWebUI,WebUIReloadButton,PreloadTopChromeWebUI,SpareRendererForSitePerProcess,Translate,MediaRouter,OptimizationHints,PaintHolding';

/** Runs before the page's own code. `step` notes the use of IndexedDB so far, and leaves a mark in the trace. */
const COUNT = `{
  localStorage.setItem('lend-name', 'Visitor');
  const counts = { transactions: 0, readBytes: 0 };
  const after = (owner, name, note) => {
    const own = owner[name];
    owner[name] = function (...given) {
      const result = own.apply(this, given);
      note(result);
      return result;
    };
  };
  const sizeOf = (found) => [found].flat().reduce((sum, one) => sum + ((one?.value ?? one)?.byteLength ?? 0), 0);
  after(IDBDatabase.prototype, 'transaction', () => (counts.transactions += 1));
  for (const name of ['get', 'getAll', 'openCursor'])
    after(IDBObjectStore.prototype, name, (request) =>
      request.addEventListener('success', () => (counts.readBytes += sizeOf(request.result))));
  globalThis.steps = {};
  globalThis.step = (name) => {
    performance.mark('visit ' + name);
    return (steps[name] = { ...counts, atMs: Date.now() });
  };
}`;

/** @typedef {{ name: string, pid: number, tid: number, ts: number, tts: number, tdur?: number }} TraceEvent */

/** Resolves once a condition has held at four looks in a row. @param {() => unknown} holds @param {number} stepMs */
export async function untilSteady(holds, stepMs) {
  const endMs = Date.now() + MAX_VISIT_MS;
  for (let looks = 0; looks < 4; await sleep(stepMs)) {
    if (Date.now() > endMs) throw new Error('A visit has not ended.');
    looks = (await holds()) ? looks + 1 : 0;
  }
}

export class Phone {
  #page;
  #devTools;

  /** @param {import('playwright-core').Page} page @param {import('playwright-core').CDPSession} devTools */
  constructor(page, devTools) {
    this.#page = page;
    this.#devTools = devTools;
  }

  /** @param {string} profile */
  static async start(profile) {
    const context = await chromium.launchPersistentContext(profile, {
      executablePath: process.env['CHROMIUM'] ?? '/usr/bin/chromium',
      viewport: { width: 390, height: 800 },
      args: ['--disable-gpu', '--disable-software-rasterizer', `--disable-features=${UNWANTED}`],
      serviceWorkers: 'block',
    });
    context.setDefaultTimeout(MAX_VISIT_MS);
    await context.addInitScript(COUNT);
    const [page = await context.newPage()] = context.pages();
    page.on('pageerror', (error) => console.error(error));
    const browser = /** @type {import('playwright-core').Browser} */ (context.browser());
    const phone = new Phone(page, await browser.newBrowserCDPSession());
    await phone.leave();
    return phone;
  }

  /** Opens lend, and waits until it shows so many offers and may be closed. */
  async visit(offers = 0) {
    await this.#page.goto(`${PAGE_URL}/?offers=${offers}`);
    await this.#done();
  }

  /** Runs an expression in lend, and waits until the page may be closed. @param {string} expression */
  async act(expression) {
    await this.#run(expression);
    await this.#done();
  }

  /** @param {readonly string[]} ids */
  meet(ids) {
    return this.act(`lend.tab.use(({ pals }) => Promise.all(${JSON.stringify(ids)}.map((id) => pals.meet(id))))`);
  }

  /** @returns {Promise<string>} */
  id() {
    return this.#run('lend.tab.use((node) => node.id)');
  }

  /** @param {string} expression @returns {Promise<any>} */
  #run(expression) {
    return this.#page.evaluate(expression);
  }

  async leave() {
    await this.#page.goto(`${PAGE_URL}/blank`);
  }

  close() {
    return this.#page.context().close();
  }

  async processIds() {
    return (await this.#devTools.send('SystemInfo.getProcessInfo')).processInfo.map(({ id }) => id);
  }

  /** Writes a `.cpuprofile` of `work`. @param {string} path @param {() => Promise<void>} work */
  async profile(path, work) {
    const session = await this.#page.context().newCDPSession(this.#page);
    await session.send('Profiler.enable');
    await session.send('Profiler.start');
    await work();
    writeFileSync(path, JSON.stringify((await session.send('Profiler.stop')).profile));
  }

  /** The costs from now until `work` has left the page ready to be closed. @param {() => Promise<void>} work */
  async trace(work) {
    /** @type {TraceEvent[]} */
    const events = [];
    this.#devTools.on('Tracing.dataCollected', ({ value }) => {
      for (const event of /** @type {any[]} */ (value))
        if (event.name.startsWith('visit ') || event.tdur > 1_000) events.push(event);
    });
    const categories = { includedCategories: ['toplevel', 'blink.user_timing'], excludedCategories: ['*'] };
    await this.#devTools.send('Tracing.start', {
      traceConfig: { recordMode: 'recordAsMuchAsPossible', ...categories },
    });
    const before = await this.#run('step("start")');
    await work();
    const after = await this.#run('steps.done');
    const complete = new Promise((resolve) => this.#devTools.once('Tracing.tracingComplete', resolve));
    await Promise.all([complete, this.#devTools.send('Tracing.end')]);
    events.sort((a, b) => a.ts - b.ts);
    const [start, done] = ['visit start', 'visit done'].map((mark) => events.findLast(({ name }) => name === mark));
    if (start === undefined || done === undefined)
      throw new Error('The trace lacks the start or the end of the visit.');
    const tasks = events.filter(({ tid, ts }) => tid === done.tid && ts <= done.ts);
    return {
      doneMs: after.atMs,
      // A navigation can move the page to a new process, whose thread begins at zero.
      cpuMs: (done.tts - (done.pid === start.pid ? start.tts : 0)) / 1e3,
      longestMs: tasks.reduce((most, { tdur = 0 }) => Math.max(most, tdur), 0) / 1e3,
      peakMib: treePeakMib(done.pid),
      transactions: after.transactions - before.transactions,
      readKb: (after.readBytes - before.readBytes) / 1e3,
    };
  }

  #done() {
    return untilSteady(() => this.#run('globalThis.isDone'), 300);
  }
}
