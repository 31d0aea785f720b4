/** The common part of the browsers' WebSocket and that of `ws`, for protocols other than hearsay's. */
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
