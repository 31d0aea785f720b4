/** Gives a page the files of groups, and takes in those that the user sends. */
import { randomBytes } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { HearsayError } from '../../../base/errors.ts';
import { attachmentOf, MAX_FILE_BYTES } from '../../../groups/files/attachment.ts';
import type { Attachment } from '../../../groups/files/attachment.ts';
import { serveFile } from '../../../groups/files/streaming/serve-file.ts';
import { HEADERS } from './static-files.ts';
import type { PageSource } from '../page-protocol.ts';

/** The header that says where the files are. */
export const FILES_HEADER = 'hearsay-files';
/** Where the page sends them. */
export const UPLOADS = '/files?';

export class AttachmentEndpoint {
  /** Browsers send no key with a request for a picture. So whoever knows this path has shown the key before. */
  readonly path: string = `/files/${randomBytes(16).toString('base64url')}?`;
  readonly #source: PageSource;

  constructor(source: PageSource) {
    this.#source = source;
  }

  has(url: string): boolean {
    return url.startsWith(this.path);
  }

  /** @param url with the group and its attachment, see `addressOf` in page/remote.ts */
  async download(url: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { group = '', ...given } = fieldsOf(url);
    const attachment = attachmentOf(given);
    if (attachment === undefined) return void response.writeHead(404, HEADERS).end();
    const { name, type } = attachment;
    // What the page does not show is saved, and never opened here.
    const isShown = /^(image|audio|video)\//.test(type);
    // RFC 8187 allows fewer characters than a URL does.
    const encoded = encodeURIComponent(name).replace(/['()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
    await serveFile(await this.#source.file(group, attachment), request, response, {
      ...HEADERS,
      'Content-Disposition': `${isShown ? 'inline' : 'attachment'}; filename*=UTF-8''${encoded}`,
    });
  }

  /** @param url with the group, the name and the type */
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
