/** Checks whether the engine and Docker's containerd answer, and recovers the one that does not. */
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { type EngineName, engines } from "../../lib/engines.ts";
import { findListeners, readProcessActivity, signalProcess } from "../host/frozen-process.ts";

/** How long a hung engine may sleep before it is killed. Long, as its containers die too without `live-restore`. */
const asleepMsMax = 120_000;
/** The sockets of Docker's own containerd, and of the system's containerd service. */
const containerdSockets = ["/run/docker/containerd/containerd.sock", "/run/containerd/containerd.sock"];

export class EnginePulse {
  readonly #socketPath: string;
  readonly #engine: EngineName;
  #askedLast: readonly [program: string, socket: string] | undefined;

  constructor(socketPath: string, engine: EngineName) {
    this.#socketPath = socketPath;
    this.#engine = engine;
  }

  /** Pings the engine and containerd over raw sockets. An HTTP client would cost several times as much. */
  async ping(signal: AbortSignal): Promise<void> {
    this.#askedLast = [engines[this.#engine].program, this.#socketPath];
    await sendAndAwaitReply(this.#socketPath, "GET /_ping HTTP/1.0\r\n\r\n", signal);
    const containerd = this.#engine === "docker" ? containerdSockets.find(existsSync) : undefined;
    if (containerd === undefined) return;
    this.#askedLast = ["containerd", containerd];
    // Ping containerd too: Docker answers even if it is frozen. Ignore errors, as an exited one is restarted.
    await sendAndAwaitReply(containerd, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", signal).catch(() => {});
  }

  /**
   * Recovers the process that did not answer. Resumes it if a signal has stopped it. Kills it if it has slept for
   * minutes, so that its service manager restarts it. Does nothing if it waits for the CPU or the disk.
   */
  resumeOrKill(silentMs: number): void {
    if (this.#askedLast === undefined) return;
    for (const pid of findListeners(...this.#askedLast)) {
      const activity = readProcessActivity(pid);
      if (activity === "stopped") signalProcess(pid, "SIGCONT");
      else if (activity === "asleep" && silentMs >= asleepMsMax) signalProcess(pid, "SIGKILL");
    }
  }
}

function sendAndAwaitReply(path: string, request: string, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ path, signal });
    socket.on("error", reject).once("data", () => {
      resolve();
      socket.destroy();
    });
    socket.once("end", () =>
      socket.destroy(Object.assign(new Error("it closed the connection"), { code: "ECONNRESET" })),
    );
    socket.write(request);
  });
}
