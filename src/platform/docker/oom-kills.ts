/**
 * Finds the OOM kills that an engine leaves out of a container's `OOMKilled`. Engines read them from the container's
 * cgroup, which systemd may have removed by then. Docker 20.10 also ignores an `oom` event that comes after `die`.
 */
import { constants, openSync, readSync } from "node:fs";
import type { RuntimeContainer } from "#agent/ports/runtime.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";

/** The exit code after SIGKILL: 128 + 9. */
export const killedExitCode = 137;
/** How many OOM kills are remembered. Exceeds the number of exited containers that a board keeps. */
export const killsKeptMax = 1_024;
/** The buffer size for `/dev/kmsg`. Each read returns one whole record, and fails if the buffer is too small. */
const recordBytesMax = 8_192;

export class OomKills {
  readonly #kernelLogPath: string;
  /** Container ids, ordered by their last use. */
  readonly #ids = new Set<string>();
  /** The file descriptor of `/dev/kmsg`. Opened on first use and kept open, so that no record is read twice. */
  #kernelLog: number | undefined;

  constructor(kernelLogPath = "/dev/kmsg") {
    this.#kernelLogPath = kernelLogPath;
  }

  recordKill(id: string): void {
    this.#ids.delete(id);
    this.#ids.add(id);
    forgetOldest(this.#ids, killsKeptMax);
  }

  /** Call it before a container starts, so that a kill of its earlier run does not count for the next. */
  forget(id: string): void {
    for (const record of this.#newRecords()) for (const killed of oomKilledIds(record)) this.recordKill(killed);
    this.#ids.delete(id);
  }

  /** Returns `container`, with `outOfMemory` set if it ended by SIGKILL and an OOM kill was noted or logged. */
  withOomFlag<Container extends Pick<RuntimeContainer, "id" | "state" | "exitCode" | "outOfMemory">>(
    container: Container,
  ): Container {
    if (container.outOfMemory || container.state !== "exited" || container.exitCode !== killedExitCode)
      return container;
    for (const record of this.#newRecords()) for (const id of oomKilledIds(record)) this.recordKill(id);
    if (!this.#ids.has(container.id)) return container;
    this.recordKill(container.id);
    return { ...container, outOfMemory: true };
  }

  *#newRecords(): Generator<string> {
    const buffer = Buffer.allocUnsafe(recordBytesMax);
    for (;;) {
      try {
        this.#kernelLog ??= openSync(this.#kernelLogPath, constants.O_RDONLY | constants.O_NONBLOCK);
        const length = readSync(this.#kernelLog, buffer);
        if (length === 0) return;
        yield buffer.toString("latin1", 0, length);
      } catch (thrown) {
        // EPIPE: unread records were overwritten, and the next read gives the oldest that is left. EAGAIN is the log's
        // end. Where the log may not be read, as in a container, the engine's answer is used.
        if (!hasErrorCode(thrown, "EPIPE")) return;
      }
    }
  }
}

/** Extracts container ids from an OOM record's `task_memcg`. Its other cgroup fields may name another container. */
function oomKilledIds(record: string): readonly string[] {
  const [, group = ""] = /;oom-kill:.*?,task_memcg=([^,]*)/.exec(record) ?? [];
  return group.match(/[0-9a-f]{64}/g) ?? [];
}
