/** Records on the disk what a bridge knows of its session at the destination, which holds the commands of an outage. */
import { join } from "node:path";
import { z } from "zod";
import { formatTime } from "#api/meta/time.ts";
import type { Clock } from "#lib/clock.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import { type BridgeSession, bridgeSessionSchema } from "#protocol/telemetry/bridge-figures.ts";
import type { ErrorRecord } from "../../board/error-record.ts";
import type { Destination } from "../../board/forwarder.ts";
import type { ForwarderPorts } from "../forwarder-ports.ts";
import type { SessionFacts } from "./destination-connection.ts";

const filtersName = "subscriptions.json";
const historyName = "session.json";

/** Another URL or client id has another session. */
const historySchema = z.object({ url: z.string(), clientId: z.string(), session: bridgeSessionSchema });
type History = z.infer<typeof historySchema>;

const lostSessionText =
  "the destination has lost the bridge's session, so commands that were sent while the board was away are missing: let it keep sessions for longer, and across its restarts";

interface SessionRecordOptions {
  readonly directory: string;
  readonly files: Pick<ForwarderPorts, "readText" | "writeText">;
  readonly clock: Clock;
  readonly errors: ErrorRecord;
}

export class SessionRecord {
  readonly #options: SessionRecordOptions;
  #filters: readonly string[];
  #history: History | undefined;
  /** A session without subscriptions holds no commands, so its loss does not count. */
  #hasSubscriptions: boolean;
  #saving: Promise<unknown> = Promise.resolve();

  static async open(options: SessionRecordOptions): Promise<SessionRecord> {
    const read = (name: string) => options.files.readText(join(options.directory, name)).catch(() => "");
    const filters = jsonAs(z.array(z.string()), await read(filtersName)) ?? [];
    return new SessionRecord(options, filters, jsonAs(historySchema, await read(historyName)));
  }

  private constructor(options: SessionRecordOptions, filters: readonly string[], history: History | undefined) {
    this.#options = options;
    this.#filters = filters;
    this.#history = history;
    this.#hasSubscriptions = filters.length > 0;
  }

  /** The filters that the session may have, so that removed ones can be unsubscribed. */
  get filters(): readonly string[] {
    return this.#filters;
  }

  /** Undefined before the first connection with a session. */
  get figures(): BridgeSession | undefined {
    return this.#history?.session;
  }

  /** Call this for each connection that the destination accepts. */
  noteSession({ url, clientId }: Destination, { isPresent, requestedSeconds, grantedSeconds }: SessionFacts): void {
    const { clock, errors } = this.#options;
    if (requestedSeconds === 0) {
      this.setFilters([]);
      return;
    }
    const before = this.#history ?? { url, clientId, session: { lost: 0 } };
    const isSame = before.url === url && before.clientId === clientId;
    const { keptSeconds: _, ...losses }: BridgeSession = isSame ? before.session : { lost: 0 };
    const isLost = isSame && this.#hasSubscriptions && !isPresent;
    const session = {
      ...(grantedSeconds !== undefined && { keptSeconds: grantedSeconds }),
      ...(isLost ? { lost: losses.lost + 1, lastLost: formatTime(clock.now()) } : losses),
    };
    if (isLost) errors.note(lostSessionText);
    this.#hasSubscriptions &&= isPresent;
    const history = { url, clientId, session };
    if (!sameJson(history, this.#history)) this.#save(historyName, history);
    this.#history = history;
  }

  setFilters(filters: readonly string[]): void {
    if (!sameJson(filters, this.#filters)) this.#save(filtersName, filters);
    this.#filters = filters;
    this.#hasSubscriptions = filters.length > 0;
  }

  async whenSaved(): Promise<void> {
    await this.#saving;
  }

  #save(name: string, content: unknown): void {
    const { directory, files, errors } = this.#options;
    this.#saving = this.#saving
      .then(() => files.writeText(join(directory, name), JSON.stringify(content)))
      .catch((thrown: unknown) => errors.note(`the subscriptions cannot be saved: ${withDiskRemedy(thrown)}`));
  }
}
