/** Kubernetes' scheduler as a process of its own, beside an API server that runs already. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { leaves } from "./leftovers.ts";

/** Its own limit of 50 requests a second is for fleets of thousands. */
const requestsPerSecond = 10_000;
const messageLengthMax = 1_000;

export class KubeScheduler {
  readonly #program: string;
  readonly #kubeconfig: string;
  #process: ChildProcess | undefined;
  #forgotten = () => {};

  constructor(program: string, kubeconfig: string) {
    this.#program = program;
    this.#kubeconfig = kubeconfig;
  }

  async start(): Promise<void> {
    const limits = [`--kube-api-qps=${requestsPerSecond}`, `--kube-api-burst=${requestsPerSecond}`];
    const options = [`--kubeconfig=${this.#kubeconfig}`, "--leader-elect=false", "--secure-port=0", ...limits];
    const started = spawn(this.#program, options, { stdio: ["ignore", "ignore", "pipe"] });
    this.#process = started;
    let message = "";
    started.stderr.setEncoding("utf8").on("data", (text: string) => {
      message = (message + text).slice(-messageLengthMax);
    });
    started.once("close", (status) => {
      if (this.#process === started) console.error(`kube-scheduler ended with status ${status}:\n${message}`);
    });
    this.#forgotten = leaves(() => started.kill("SIGKILL"));
    await once(started, "spawn");
  }

  async stop(): Promise<void> {
    const running = this.#process;
    this.#process = undefined;
    if (running === undefined) return;
    if (running.exitCode === null && running.signalCode === null) {
      const ended = once(running, "exit");
      running.kill("SIGTERM");
      await ended;
    }
    this.#forgotten();
  }
}
