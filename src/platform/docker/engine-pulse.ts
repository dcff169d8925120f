/** Checks whether the engine and Docker's containerd answer, and recovers the one that does not. */
import { existsSync } from "node:fs";
import { connect } from "node:net";
import { RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { type EngineName, engines } from "#lib/engines.ts";
import { findListeners, readProcessActivity, signalProcess } from "../host/frozen-process.ts";

/** How long a hung engine may sleep before it is killed. Long, as its containers die too without `live-restore`. */
const asleepMsMax = 120_000;
/** The sockets of Docker's own containerd, and of the system's containerd service. */
const usualContainerdSockets = ["/run/docker/containerd/containerd.sock", "/run/containerd/containerd.sock"];

export class EnginePulse {
  readonly #socketPath: string;
  readonly #engine: EngineName;
  readonly #reachesContainerd: () => Promise<boolean>;
  readonly #containerdSockets: readonly string[];
  #hasSeenContainerd = false;
  #askedLast: readonly [program: string, socket: string] | undefined;

  /** `reachesContainerd` asks Docker. That starts programs, so it is called only after containerd has stopped answering. */
  constructor(
    socketPath: string,
    engine: EngineName,
    reachesContainerd: () => Promise<boolean>,
    containerdSockets: readonly string[] = usualContainerdSockets,
  ) {
    this.#reachesContainerd = reachesContainerd;
    this.#containerdSockets = containerdSockets;
    this.#socketPath = socketPath;
    this.#engine = engine;
  }

  /** Pings the engine and containerd over raw sockets. An HTTP client would cost several times as much. */
  async ping(signal: AbortSignal): Promise<void> {
    this.#askedLast = [engines[this.#engine].program, this.#socketPath];
    await sendAndAwaitReply(this.#socketPath, "GET /_ping HTTP/1.0\r\n\r\n", signal);
    // Docker answers even if containerd is frozen or has ended.
    if (this.#engine !== "docker") return;
    const answers = await this.#pingContainerd(signal);
    signal.throwIfAborted();
    // The containerd that has ended may not be Docker's.
    if (!answers && this.#hasSeenContainerd && !(await this.#reachesContainerd()))
      throw new RuntimeUnavailableError(
        "Docker has lost containerd, which `systemctl restart containerd` starts again",
      );
    this.#hasSeenContainerd = answers;
  }

  async #pingContainerd(signal: AbortSignal): Promise<boolean> {
    const socket = this.#containerdSockets.find(existsSync);
    if (socket === undefined) return false;
    this.#askedLast = ["containerd", socket];
    return sendAndAwaitReply(socket, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", signal).then(
      () => true,
      () => false,
    );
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
