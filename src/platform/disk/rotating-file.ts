/** A log file of limited size that never blocks its writers: the oldest part is deleted first. */

import { type FileHandle, open, rename, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { ignoreMissing, messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";

export interface RotatingFileOptions {
  /** The size at which the file is renamed to `<path>.1`. Older files move to the next number. */
  readonly bytesMax: number;
  /** The maximum number of files, including the current one. */
  readonly filesMax: number;
  /** Limit of lines that wait for the disk; further lines are dropped and counted. */
  readonly pendingBytesMax: number;
  readonly log: Logger;
}

export class RotatingFile {
  readonly #path: string;
  readonly #options: RotatingFileOptions;
  #file: FileHandle;
  #length: number;
  #pending: string[] = [];
  #pendingLength = 0;
  #lost = 0;
  #writing: Promise<void> | undefined;

  private constructor(path: string, options: RotatingFileOptions, file: FileHandle, length: number) {
    this.#path = path;
    this.#options = options;
    this.#file = file;
    this.#length = length;
  }

  /** Opens the file for appending. File system errors are thrown unchanged. */
  static async open(path: string, options: RotatingFileOptions): Promise<RotatingFile> {
    await makeDirectories(dirname(path), 0o700);
    const file = await openForAppending(path);
    return new RotatingFile(path, options, file, (await stat(path)).size);
  }

  /** Queues the line and returns without waiting for the disk. */
  write(line: string): void {
    if (this.#pendingLength + line.length > this.#options.pendingBytesMax) {
      this.#lost += 1;
      return;
    }
    this.#pending.push(line);
    this.#pendingLength += line.length;
    this.#writing ??= this.#writeQueued().finally(() => {
      this.#writing = undefined;
    });
  }

  /** Writes the queued lines, then closes the file. */
  async close(): Promise<void> {
    await this.#writing;
    await this.#file.close();
  }

  async #writeQueued(): Promise<void> {
    while (this.#pending.length > 0) {
      const bytes = Buffer.from(this.#pending.join(""));
      this.#pending = [];
      this.#pendingLength = 0;
      try {
        if (this.#length > 0 && this.#length + bytes.length > this.#options.bytesMax) await this.#rotate();
        await this.#file.appendFile(bytes);
        this.#length += bytes.length;
      } catch (error) {
        this.#options.log.error("log lines are lost", { path: this.#path, reason: messageOf(error) });
      }
      this.#logDroppedLines();
    }
  }

  async #rotate(): Promise<void> {
    await this.#file.close();
    try {
      for (let number = this.#options.filesMax - 1; number >= 1; number -= 1) {
        const older = number === 1 ? this.#path : `${this.#path}.${number - 1}`;
        await rename(older, `${this.#path}.${number}`).catch(ignoreMissing);
      }
      this.#length = 0;
    } finally {
      this.#file = await openForAppending(this.#path);
    }
  }

  #logDroppedLines(): void {
    if (this.#lost === 0) return;
    this.#options.log.warn("log lines are lost: the disk is too slow for them", {
      path: this.#path,
      lines: this.#lost,
    });
    this.#lost = 0;
  }
}

/** Opens the file for appending. Only its owner may read it, because the logged requests are confidential. */
function openForAppending(path: string): Promise<FileHandle> {
  return open(path, "a", 0o600);
}
