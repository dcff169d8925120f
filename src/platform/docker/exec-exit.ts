/**
 * Notices a command's exit apart from its output, and judges whether Docker may have cut that output. Docker cuts it
 * only if its buffer of 1 MB is still full two seconds after the exit, and then delivers that buffer. So the output is
 * whole unless about as much arrives later than two seconds after the command was last seen alive.
 */
import type { Exec, ExecInspectInfo } from "dockerode";
import { hasErrorCode } from "#lib/errors.ts";

const cutAfterMs = 2_000;
/** Half of Docker's buffer. */
const lateBytesMax = 500_000;
/** Docker answers no question about a command while it waits to pass on the last output. */
const unseenMsMax = 700;

export class ExecExit {
  /** True for Docker. Podman waits for its reader. */
  readonly dropsLateOutput: boolean;
  readonly #exec: Exec;
  /** A time before which the command has certainly not exited. */
  #aliveAtMs = performance.now();
  #checkedAtMs = this.#aliveAtMs;
  #lateBytes = 0;
  #pid = 0;
  #isAsking = false;
  #hasExited = false;

  /** Create it before the command is started. */
  constructor(exec: Exec, dropsLateOutput: boolean) {
    this.#exec = exec;
    this.dropsLateOutput = dropsLateOutput;
  }

  get isCertain(): boolean {
    return this.#hasExited;
  }

  get isPossible(): boolean {
    return this.#hasExited || performance.now() - this.#aliveAtMs > unseenMsMax;
  }

  get mayHaveCutOutput(): boolean {
    return this.dropsLateOutput && this.#lateBytes > lateBytesMax;
  }

  noteRead(byteCount: number): void {
    if (performance.now() - this.#aliveAtMs > cutAfterMs) this.#lateBytes += byteCount;
  }

  /** Asks the engine until it has told the command's process id, and from then on only the kernel. */
  check(hasOutput: boolean): void {
    const nowMs = performance.now();
    // A slow start is no late read: the socket was polled after the last check, and Docker's buffer was empty then.
    if (!hasOutput) this.#aliveAtMs = Math.max(this.#aliveAtMs, this.#checkedAtMs);
    this.#checkedAtMs = nowMs;
    if (this.#hasExited) return;
    if (this.#pid > 0) this.#askKernel();
    else if (!this.#isAsking) void this.#askEngine();
  }

  #askKernel(): void {
    const askedAtMs = performance.now();
    this.#hasExited = !isAlive(this.#pid);
    if (this.#hasExited) return;
    this.#aliveAtMs = askedAtMs;
    this.#lateBytes = 0;
  }

  async #askEngine(): Promise<void> {
    const askedAtMs = performance.now();
    this.#isAsking = true;
    const state = await this.#exec.inspect().catch(() => undefined);
    this.#isAsking = false;
    if (state === undefined) return;
    this.#hasExited = !state.Running && !isYetToBegin(state);
    if (this.#hasExited) return;
    this.#aliveAtMs = Math.max(this.#aliveAtMs, askedAtMs);
    this.#pid = state.Pid;
    if (this.#pid > 0) this.#askKernel();
  }
}

/** Before a command begins, Docker gives it no exit code, and Podman gives it 0. */
export function isYetToBegin({ Pid: pid, ExitCode: code, CanRemove: isRemovable }: ExecInspectInfo): boolean {
  return code === null || (code === 0 && pid === 0 && !isRemovable);
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (thrown) {
    return !hasErrorCode(thrown, "ESRCH");
  }
}
