/** The HTTP endpoints through which the web page downloads and uploads attachments. */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { HearsayError } from '../../../base/errors.ts';
import { attachmentOf, MAX_FILE_BYTES, type Attachment } from '../../../extensions/groups/files/attachment.ts';
import { serveFile } from '../../../extensions/groups/files/streaming/http-file-handler.ts';
import { HEADERS } from './static-files.ts';
import type { PageSource } from '../page-protocol.ts';

/** The HTTP response header that tells the page the secret URL prefix under which it can download attachments. */
export const FILES_HEADER = 'hearsay-files';
/** The URL prefix for uploads. */
export const UPLOADS = '/files?';

export class AttachmentEndpoint {
  /** A capability URL for downloads, since `<img>` cannot carry the key. Only a page with the key learns it. */
  readonly path: string = `/files/${randomBytes(16).toString('base64url')}?`;
  readonly #source: PageSource;

  constructor(source: PageSource) {
    this.#source = source;
  }

  has(url: string): boolean {
    return url.startsWith(this.path);
  }

  /** @param url its query names the group and the attachment; see `addressOf` in page/remote-node.ts */
  async download(url: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { group = '', ...given } = fieldsOf(url);
    const attachment = attachmentOf(given);
    if (attachment === undefined) return void response.writeHead(404, HEADERS).end();
    const { name, type } = attachment;
    // Only media are served inline. Any other type is a download, and never opens in this origin.
    const isShown = /^(image|audio|video)\//.test(type);
    // Escape more than `encodeURIComponent` does, because RFC 8187 allows fewer characters in a header's file name.
    const encoded = encodeURIComponent(name).replace(/['()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
    await serveFile(await this.#source.file(group, attachment), request, response, {
      ...HEADERS,
      'Content-Disposition': `${isShown ? 'inline' : 'attachment'}; filename*=UTF-8''${encoded}`,
    });
  }

  /** @param url its query has the group, the file's name and its media type */
  async upload(url: string, request: IncomingMessage): Promise<Attachment> {
    if (Number(request.headers['content-length']) > MAX_FILE_BYTES)
      throw new HearsayError('HEARSAY_TOO_LARGE', {
        field: 'file',
        message: `That file is too large. You can send up to ${MAX_FILE_BYTES / 2 ** 30} GiB.`,
      });
    const { group = '', name = '', type = '' } = fieldsOf(url);
    return this.#source.attach(group, request, { name, type });
  }
}

function fieldsOf(url: string): Readonly<Record<string, string>> {
  return Object.fromEntries(new URLSearchParams(url.slice(url.indexOf('?'))));
}
