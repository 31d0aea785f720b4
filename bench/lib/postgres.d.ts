export interface Server {
  /** With the password. */
  readonly url: string;
  readonly port: number;
  readonly pid: number;
  /** Ends it without a checkpoint, so that the next start recovers from the log. */
  crash(): Promise<void>;
  /** Starts it again after `crash`. */
  start(): Promise<void>;
  /** Ends it, and deletes its data. */
  stop(): Promise<void>;
}

export const PASSWORD: string;
export function startPostgres(tls?: { cert: string; key: string }, hba?: readonly string[]): Promise<Server>;
/** In transaction mode. */
export function startPgBouncer(before: Server): Promise<Server>;
export function startNginx(
  port: number,
  files: Readonly<Record<string, string>>,
): Promise<Pick<Server, 'stop'> & { log(): string }>;
