export interface RoundRobin {
  readonly port: number;
  /** The ports that get new connections, in turn. */
  targets: readonly number[];
  /** Passes nothing on, and closes nothing, as a partition does. */
  cut(): void;
  /** Lets new connections through. Those from before stay silent. */
  heal(): void;
  close(): void;
}

export function startRoundRobin(targets?: readonly number[]): Promise<RoundRobin>;
