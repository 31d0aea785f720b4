/** The calls of a room on a tab's app with `events`: `present`, `members$` and `ask`. */
import type { Agent } from '../base/agent.ts';
import { appClosed } from '../base/errors.ts';
import { traitsOf } from '../base/traits.ts';
import { decodePayload, encodePayload } from '../marks/payload-cbor-codec.ts';
import type { CoreApp, RoomCalls } from '../node/api/app-types.ts';
import { expectQuestion, signalIn } from '../node/handles/room-calls.ts';
import { partsOf } from '../wrapper/intercept/intercepted.ts';
import { TARGET } from '../wrapper/intercept/interception.ts';
import { Question } from '../wrapper/room/question.ts';
import { ForwardedRequests, type RequestNews } from './forwarded-requests.ts';
import { MirroredMembers, type MembersNews, type MembersPort } from './mirrored-members.ts';
import type { Holder } from './roving-app.ts';

export type RoomNews = MembersNews & RequestNews;

export interface MirroredRoomPort extends Pick<MembersPort, 'report'> {
  isOpen(): boolean;
  /** The app, while this tab has the node and keeps it. */
  serving(): CoreApp | undefined;
  /** Calls back once the actions that wait now have started. */
  inTurn(callback: () => void): void;
  post(news: RoomNews): void;
}

export class MirroredRoom {
  readonly calls: Readonly<Record<keyof RoomCalls, unknown>>;
  readonly #members: MirroredMembers;
  readonly #requests: ForwardedRequests;

  constructor(agent: Agent, holder: Holder, port: MirroredRoomPort) {
    const { presence, source } = partsOf(agent);
    this.#members = new MirroredMembers(presence, port);
    this.#requests = new ForwardedRequests(holder, { ...port, serving: () => callsOf(port.serving()) });
    this.calls = {
      members$: this.#members.members$,
      present: (value: unknown) => (port.isOpen() ? this.#members.present(value) : Promise.reject(appClosed())),
      ask: async (id: string, mark: string, given: unknown, options?: { readonly signal?: AbortSignal }) => {
        expectQuestion(id, mark, traitsOf(agent).isRequest);
        if (!port.isOpen()) throw appClosed();
        const data = sendable(source[TARGET]?.toWire({ mark, data: given }));
        return this.#requests.ask(new Question(id, mark, data, signalIn(options)), (send) => port.inTurn(send));
      },
    };
  }

  /** This tab has started the app on the node. */
  started(app: CoreApp): void {
    this.#members.started(callsOf(app) as RoomCalls);
    this.#requests.started();
  }

  hear(news: RoomNews): void {
    this.#members.hear(news);
    this.#requests.hear(news);
  }

  tick(isConnecting: boolean): void {
    this.#members.tick(isConnecting);
    this.#requests.tick();
  }

  end(): void {
    this.#members.end();
    this.#requests.end();
  }
}

function callsOf(app: CoreApp | undefined): RoomCalls | undefined {
  return app as (CoreApp & RoomCalls) | undefined;
}

/**
 * A copy that the browser can pass to another tab.
 * @throws HearsayError `HEARSAY_BAD_DATA`, `HEARSAY_TOO_LARGE`
 */
function sendable(data: unknown): unknown {
  const decoded = data === undefined ? undefined : decodePayload(encodePayload(data));
  return decoded?.ok === true ? decoded.value : data;
}
