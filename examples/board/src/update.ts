// A reload alone gets the cached version again, since the new service worker waits until all tabs have closed.
const workers: ServiceWorkerContainer | undefined = navigator.serviceWorker;

// The new worker deletes the old chunks, so the other tabs must reload, too.
workers?.addEventListener('controllerchange', () => location.reload());

/** Fetches the newest service worker, and lets it take over. */
export async function update(): Promise<void> {
  const registration = await workers?.getRegistration();
  // A version that waits already also serves while the host is out of reach.
  await registration?.update().catch((error: Error) => registration.waiting ?? Promise.reject(error));
  const worker = registration?.installing ?? registration?.waiting;
  if (!worker) return;
  await new Promise<void>((resolve, reject) => {
    worker.addEventListener('statechange', () => {
      if (worker.state === 'activated') resolve();
      if (worker.state === 'redundant') reject(new Error('The new version could not be downloaded.'));
    });
    worker.postMessage('take-over');
  });
}
