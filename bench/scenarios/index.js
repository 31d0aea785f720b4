/** All scenarios, by name. */
import { scenario as absence } from './absence.js';
import { scenario as appTab } from './app-tab.js';
import { scenario as app } from './app.js';
import { scenario as burst } from './burst.js';
import { scenario as chat } from './chat.js';
import { scenario as coldStart } from './cold-start.js';
import { scenario as devices } from './devices.js';
import { scenario as groups } from './groups.js';
import { scenario as idle } from './idle.js';
import { scenario as join } from './join.js';
import { scenario as latency } from './latency.js';
import { scenario as link } from './link.js';
import { scenario as lone } from './lone.js';
import { scenario as longLog } from './long-log.js';
import { scenario as lowRate } from './low-rate.js';
import { scenario as newcomer } from './newcomer.js';
import { scenario as publish } from './publish.js';
import { scenario as request } from './request.js';
import { scenario as restore } from './restore.js';
import { scenario as soak } from './soak.js';
import { scenario as startup } from './startup.js';
import { scenario as store } from './store.js';
import { scenario as tab } from './tab.js';
import { scenario as throughput } from './throughput.js';
import { scenario as topics } from './topics.js';

/** @import { Scenario } from '../lib/types.d.mts' */

/** @type {ReadonlyMap<string, Scenario>} */
export const scenarios = new Map(
  [
    throughput,
    latency,
    request,
    publish,
    lowRate,
    idle,
    join,
    burst,
    startup,
    link,
    store,
    topics,
    soak,
    absence,
    devices,
    restore,
    groups,
    app,
    longLog,
    appTab,
    chat,
    lone,
    newcomer,
    tab,
    coldStart,
  ].map((scenario) => [scenario.name, scenario]),
);
