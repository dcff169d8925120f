/** The current kubectl and API server of Kubernetes, from `scripts/kubernetes`. */
import { join } from "node:path";
import { runLongCommand } from "#platform/host/run-command.ts";
import { leaves } from "../leftovers.ts";

const script = join(import.meta.dirname, "../../kubernetes");

/** Debian's kubectl is years older, and sends eight times as many requests before its first apply. */
export async function currentKubectl(place: string): Promise<string> {
  const directory = join(place, "kubernetes");
  await runLongCommand([script, "install", directory]);
  return join(directory, "kubectl");
}

export async function startKubernetes(place: string): Promise<AsyncDisposable & { readonly directory: string }> {
  const directory = join(place, "kubernetes");
  // It takes three ports, which another bench at the same time must not.
  const port = 20_000 + 3 * (process.pid % 3_000);
  const stop = () => runLongCommand([script, "stop", directory]);
  const stopped = leaves(stop);
  await runLongCommand([script, "start", directory, "--port", String(port)]);
  return {
    directory,
    async [Symbol.asyncDispose]() {
      await stop();
      stopped();
    },
  };
}
