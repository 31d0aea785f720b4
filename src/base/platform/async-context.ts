/** The stores of every `AsyncLocalStorage` as they were at one moment. Types only. */
export interface AsyncContext {
  runInAsyncScope<Result>(run: () => Result): Result;
}
