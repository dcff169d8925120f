/** How many pods a second a scheduler binds, when all of them wait for it. */
import { inParallel } from "#lib/in-parallel.ts";
import { profiled } from "./api-turns.ts";
import type { ComparedApi } from "./compared-api.ts";
import { podText } from "./pod-shape.ts";

const createdAtOnce = 16;
const deadlineMs = 60_000;

/**
 * Creates `count` pods and starts the scheduler, which runs afterwards. The time counts from its first binding to its last
 * one, as a watch shows them, so that neither scheduler's own start is part of it.
 */
export async function bindWaitingPods(api: ComparedApi, count: number): Promise<number> {
  const { client, path, schedule } = api;
  if (schedule === undefined) throw new Error(`${api.name} has no scheduler to start`);
  await inParallel(Array(count).keys(), createdAtOnce, async (at) => {
    await client.size("POST", path("pods"), podText(`waiting-${at}`));
  });
  const { metadata } = JSON.parse(await client.text("GET", `${path("pods")}?limit=1`));
  const bound = new Set<string>();
  const { promise: all, resolve, reject } = Promise.withResolvers<number>();
  const deadline = setTimeout(
    () => reject(new Error(`${api.name} has bound ${bound.size} of ${count} pods in ${deadlineMs / 1_000} s`)),
    deadlineMs,
  );
  // Awaited only once the scheduler has started.
  all.catch(() => {});
  let firstMs = 0;
  const watch = await client.lines(`${path("pods")}?watch=1&resourceVersion=${metadata.resourceVersion}`, (line) => {
    const name = boundPod(line);
    if (name === undefined || bound.has(name)) return;
    if (bound.size === 0) firstMs = performance.now();
    if (bound.add(name).size === count) resolve(performance.now() - firstMs);
  });
  try {
    return await profiled(api, "bind-pods", async () => {
      await schedule(true);
      return (count - 1) / ((await all) / 1_000);
    });
  } finally {
    clearTimeout(deadline);
    watch.close();
  }
}

/** The name of the pod that a line of a watch shows on a node. */
export function boundPod(line: string): string | undefined {
  if (!line.includes('"nodeName":"')) return undefined;
  return /"name":"(waiting-\d+)"/.exec(line)?.[1];
}
