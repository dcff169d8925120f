import { label } from "#agent/pod/observed-pod.ts";
import type { Runtime } from "#agent/ports/runtime.ts";

/** Stops the pods without an agent: each container gets its pod's grace period, and no hook runs. */
export async function stopPods(runtime: Runtime): Promise<void> {
  const running = (await runtime.list(label.uid)).filter(({ state }) => state === "running");
  await Promise.all(running.map(({ id, labels }) => runtime.stop(id, Number(labels[label.graceSeconds]) || 1)));
}
