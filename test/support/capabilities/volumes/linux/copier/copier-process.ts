/**
 * A board's copier as a process of its own, with the flags and settings of the board's, so it can be killed and
 * measured.
 */
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { CopyResult } from "#capabilities/volumes/board/transfer/ports.ts";
import { serviceSetting } from "#test/support/service-settings.ts";
import type { ProcessGroup } from "./process-group.ts";

/** `group` is the cgroup to freeze. */
export type CopierRequest = { place: string } | { source: string; port: number; group?: string | undefined };

/** `pausedMs` includes freezing and thawing. `stallMs` is the longest turn of the event loop. */
export type ProcessResult = CopyResult & { readonly stallMs: number };

const flags = ["--max-semi-space-size=4", "--no-opt", "--maglev-filter=~", "--no-sparkplug", "--max-old-space-size=64"];

export class CopierProcess {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves when the process takes requests. */
  readonly port: Promise<number>;
  readonly #lines: AsyncIterator<string>;
  #stderr = "";

  constructor(group: ProcessGroup, scratchDirectory: string) {
    const program = [process.execPath, ...flags, join(import.meta.dirname, "copier-program.ts"), scratchDirectory];
    this.child = group.start(["env", ...serviceSetting("Environment").flatMap((line) => line.split(" ")), ...program]);
    this.child.stdin.on("error", () => {});
    this.child.stderr.on("data", (text) => {
      this.#stderr += text;
    });
    this.#lines = createInterface(this.child.stdout)[Symbol.asyncIterator]();
    this.port = this.#readAnswer<{ port: number }>().then(({ port }) => port);
    // The process may be killed before anything awaits the port.
    this.port.catch(() => {});
  }

  /** Returns the results of both sides. */
  async copy(source: string, target: CopierProcess, place: string, writers?: ProcessGroup) {
    const [port] = await Promise.all([target.port, this.port]);
    await target.#sendRequest({ place });
    const [sent, received] = await Promise.all([
      this.#sendRequest<ProcessResult>({ source, port, group: writers?.path }),
      target.#readAnswer<ProcessResult>(),
    ]);
    return { sent, received };
  }

  #sendRequest<T>(request: CopierRequest): Promise<T> {
    this.child.stdin.write(`${JSON.stringify(request)}\n`);
    return this.#readAnswer();
  }

  async #readAnswer<T>(): Promise<T> {
    const { done, value } = await this.#lines.next();
    const answer = done ? { failure: `the copier's process ended ${this.#stderr}` } : JSON.parse(value);
    if (answer.failure !== undefined) throw new Error(answer.failure);
    return answer;
  }
}
