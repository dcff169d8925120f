/**
 * Follows Podman's events in the file to which all its processes append them. Asking the service for them would keep it
 * running for ever.
 */
import { closeSync, type FSWatcher, fstatSync, openSync, readSync, statSync, watch } from "node:fs";
import { z } from "zod";
import { type ContainerChange, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { jsonAs } from "#lib/parse-json.ts";

/** The events after which a container's state is different. */
export const changingEvents = ["start", "died", "remove", "pause", "unpause"] as const;

const eventSchema = z.object({
  Type: z.literal("container"),
  Status: z.enum(changingEvents),
  ID: z.string(),
  Attributes: z.record(z.string(), z.string()),
});

/** An open file of the log, with a watch for its changes. */
interface LogFile {
  readonly descriptor: number;
  readonly watcher: FSWatcher;
}

export class PodmanEventLog implements Disposable {
  readonly #path: string;
  #file: LogFile;
  #offset: number;

  /** Opens the log at its end. Undefined if there is no such file, or the kernel's limit of watches is reached. */
  static open(path: string): PodmanEventLog | undefined {
    const file = openLogFile(path);
    return file && new PodmanEventLog(path, file);
  }

  private constructor(path: string, file: LogFile) {
    this.#path = path;
    this.#file = file;
    this.#offset = fstatSync(file.descriptor).size;
  }

  /**
   * Reports changes until the signal aborts. Rejects with `RuntimeUnavailableError` if events may be lost, so that the caller
   * lists the containers again.
   */
  async follow(onChange: (change: ContainerChange) => void, signal: AbortSignal): Promise<void> {
    const { promise: ended, resolve, reject } = Promise.withResolvers<void>();
    const end = () => resolve();
    const listen = () => this.#file.watcher.on("change", read).on("error", reject);
    const read = (): void => {
      try {
        for (const change of this.#readChanges()) onChange(change);
        if (fstatSync(this.#file.descriptor).nlink > 0) return;
        this.#continueInNewFile();
        listen();
        read();
      } catch (thrown) {
        reject(thrown);
      }
    };
    listen();
    signal.addEventListener("abort", end);
    if (signal.aborted) end();
    else read();
    await ended.finally(() => signal.removeEventListener("abort", end));
  }

  [Symbol.dispose](): void {
    closeLogFile(this.#file);
  }

  /** At one megabyte, Podman replaces the file with its newer half. That half has the last line that was read. */
  #continueInNewFile(): void {
    const known = readFrom(this.#file, 0).subarray(0, this.#offset);
    const lastLine = known.subarray(known.lastIndexOf("\n", -2) + 1);
    const file = openLogFile(this.#path);
    if (file === undefined) throw lostEventsError();
    closeLogFile(this.#file);
    this.#file = file;
    const found = readFrom(file, 0).indexOf(lastLine);
    if (found < 0) throw lostEventsError();
    this.#offset = found + lastLine.length;
  }

  /** Reads the complete lines that were added since the last call. */
  #readChanges(): readonly ContainerChange[] {
    const added = readFrom(this.#file, this.#offset);
    const lines = added.subarray(0, added.lastIndexOf("\n") + 1);
    this.#offset += lines.length;
    return lines
      .toString()
      .split("\n")
      .flatMap((line) => jsonAs(eventSchema, line) ?? [])
      .map(({ ID: id, Status: status, Attributes: labels }) => ({ id, labels, hasStarted: status === "start" }));
  }
}

/** The end of the log at one moment. */
export interface LogPosition {
  readonly inode: number;
  readonly offset: number;
}

export function readLogPosition(path: string): LogPosition | undefined {
  const found = statSync(path, { throwIfNoEntry: false });
  return found && { inode: found.ino, offset: found.size };
}

/** Whether an event after `position` contains `text`. Also true if that is unknown, as after Podman has replaced the file. */
export function mayMentionSince(path: string, { inode, offset }: LogPosition, text: string): boolean {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r");
    return fstatSync(descriptor).ino !== inode || readFrom({ descriptor }, offset).includes(text);
  } catch {
    return true;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

function openLogFile(path: string): LogFile | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r");
    // Watches the open file, since Podman may replace the one at `path` at any time.
    return { descriptor, watcher: watch(`/proc/self/fd/${descriptor}`) };
  } catch {
    if (descriptor !== undefined) closeSync(descriptor);
    return undefined;
  }
}

function closeLogFile({ descriptor, watcher }: LogFile): void {
  watcher.close();
  closeSync(descriptor);
}

function readFrom({ descriptor }: Pick<LogFile, "descriptor">, position: number): Buffer {
  const { size } = fstatSync(descriptor);
  if (size < position) throw lostEventsError();
  const bytes = Buffer.alloc(size - position);
  readSync(descriptor, bytes, { position });
  return bytes;
}

function lostEventsError(): RuntimeUnavailableError {
  return new RuntimeUnavailableError("Podman has begun a new event log");
}
