/** What the WebSocket of browsers and that of the `ws` package have in common, for protocols other than hearsay's. */
export interface PlainWebSocket {
  binaryType: string;
  readonly bufferedAmount: number;
  onopen: (() => void) | null;
  onmessage: ((event: { readonly data: unknown }) => void) | null;
  onerror: ((event: { readonly message?: string }) => void) | null;
  onclose: (() => void) | null;
  send(bytes: Uint8Array): void;
  close(): void;
  /** Absent in browsers. */
  terminate?(): void;
}
