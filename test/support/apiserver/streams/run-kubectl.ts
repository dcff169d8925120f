/** Runs the real `kubectl`. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { onTestFinished } from "vitest";

/** `scripts/setup test` unpacks it. */
export const kubectlProgram = join(import.meta.dirname, "../../../../.tools/kubectl");

/** kubectl prefers WebSockets for its streams. Many other programs that are written in Go speak only SPDY. */
export const streamProtocols = ["websocket", "spdy"] as const;

export interface Finished {
  readonly code: number | null;
  readonly stdout: Buffer;
  readonly stderr: string;
}

export class Kubectl {
  readonly #kubeconfig: string;
  readonly env: NodeJS.ProcessEnv;

  constructor(kubeconfig: string, protocol: (typeof streamProtocols)[number] = "websocket") {
    this.#kubeconfig = kubeconfig;
    const hasWebSockets = String(protocol === "websocket");
    this.env = {
      ...process.env,
      KUBECTL_REMOTE_COMMAND_WEBSOCKETS: hasWebSockets,
      KUBECTL_PORT_FORWARD_WEBSOCKETS: hasWebSockets,
    };
  }

  /** The client ends with the test, so that a failed test leaves no stream open for the next. */
  start(...args: readonly string[]): ChildProcessWithoutNullStreams {
    const client = this.#spawn(args);
    onTestFinished(() => void client.kill("SIGKILL"));
    return client;
  }

  /** Without input unless it is given. */
  async run(args: readonly string[], input?: Buffer | string): Promise<Finished> {
    const child = this.#spawn(args);
    child.stdin.on("error", () => {});
    child.stdin.end(input);
    return finished(child);
  }

  #spawn(args: readonly string[]): ChildProcessWithoutNullStreams {
    return spawn(kubectlProgram, ["--kubeconfig", this.#kubeconfig, ...args], { env: this.env });
  }
}

export async function finished(child: ChildProcessWithoutNullStreams): Promise<Finished> {
  const exit = new Promise<number | null>((resolve) => child.once("close", resolve));
  const [stdout, stderr, code] = await Promise.all([buffer(child.stdout), buffer(child.stderr), exit]);
  return { code, stdout, stderr: stderr.toString() };
}
