/**
 * A libp2p node that stops leaves timers of about a second behind (in libp2p 3.5, too), and Jest's worker would have to
 * wait for them. So no timer of a file that imports this keeps its process running.
 */
const { setTimeout } = globalThis;
Object.assign(globalThis, {
  setTimeout: Object.assign((...args: Parameters<typeof setTimeout>) => setTimeout(...args).unref(), setTimeout),
});

export {};
