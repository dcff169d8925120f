/** Ends watches, shells and other long requests whose token was revoked, or whose user has lost the right to them. */
import type { Writable } from "node:stream";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { StoreReader } from "#store/types.ts";

const checkEveryMs = 2_000;

interface OpenRequest {
  readonly isStillAllowed: () => Promise<boolean>;
  /** The store's revision at the last check. While it stays the same, so does the result. */
  checkedRevision?: number;
}

export class OpenRequests {
  readonly #reader: Pick<StoreReader, "revision">;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #open = new Map<Writable, OpenRequest>();
  #cancelCheck: (() => void) | undefined;

  constructor(reader: Pick<StoreReader, "revision">, clock: Clock, log: Logger) {
    this.#reader = reader;
    this.#clock = clock;
    this.#log = log;
  }

  /** Destroys `stream`, a response or an upgraded socket, once its request is no longer allowed. */
  add(stream: Writable, isStillAllowed: OpenRequest["isStillAllowed"]): void {
    if (stream.destroyed) return;
    this.#open.set(stream, { isStillAllowed });
    stream.once("close", () => {
      this.#open.delete(stream);
      if (this.#open.size > 0) return;
      this.#cancelCheck?.();
      this.#cancelCheck = undefined;
    });
    this.#checkLater();
  }

  #checkLater(): void {
    if (this.#open.size === 0) return;
    this.#cancelCheck ??= this.#clock.after(checkEveryMs, () => void this.#checkAll());
  }

  async #checkAll(): Promise<void> {
    this.#cancelCheck = undefined;
    for (const [stream, request] of this.#open) await this.#check(stream, request);
    this.#checkLater();
  }

  async #check(stream: Writable, request: OpenRequest): Promise<void> {
    const { revision } = this.#reader;
    if (request.checkedRevision === revision) return;
    try {
      if (await request.isStillAllowed()) request.checkedRevision = revision;
      else stream.destroy();
    } catch (error) {
      this.#log.debug("cannot check an open request, retrying later", { reason: messageOf(error) });
    }
  }
}
