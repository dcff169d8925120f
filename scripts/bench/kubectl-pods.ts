/** How long kubectl takes to apply 30 pods, and to ask for their deletion. */
import { join } from "node:path";
import { runCommand } from "#platform/host/run-command.ts";
import { kubectlProgram } from "#test/lab/kubectl.ts";
import { type ComparedApi, deletePods } from "./compared-api.ts";
import { podText } from "./pod-shape.ts";

const pods = 30;

export interface KubectlTimes {
  readonly applyMs: number;
  readonly deleteMs: number;
}

/** `directory` keeps what kubectl has learnt of the API from one call to the next, as a user's home does. */
export async function timeKubectl(api: ComparedApi, directory: string): Promise<KubectlTimes> {
  const items = Array.from({ length: pods }, (_, at) => JSON.parse(podText(`applied-${at}`)));
  const manifest = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  const options = ["--kubeconfig", api.kubeconfig, "--cache-dir", join(directory, api.name)];
  const run = async (...words: readonly string[]) => {
    const begunAtMs = performance.now();
    await runCommand([kubectlProgram(), ...options, "--namespace", api.namespace, ...words, "-f", "-"], manifest);
    return performance.now() - begunAtMs;
  };
  const applyMs = await run("apply");
  const deleteMs = await run("delete", "--wait=false");
  await deletePods(api);
  return { applyMs, deleteMs };
}
