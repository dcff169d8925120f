/**
 * Records the containers of a pod that must not start again, in a file of the pod's directory. The engine's own record
 * is not enough, because `docker system prune` removes every container that has ended.
 */
import { open, readFile, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { kernelDate } from "#lib/dates.ts";
import { ignoreMissingPath, messageOf } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import type { AgentContext } from "../agent-context.ts";
import type { RuntimeContainer } from "../ports/runtime.ts";
import { findLatestContainer, type ObservedPod, type PodContainer } from "./observed-pod.ts";
import type { ContainerVerdicts } from "./plan.ts";
import { restartPolicyOf, shouldRestart } from "./restart.ts";

const runSchema = z.object({
  id: z.string(),
  labels: z.record(z.string(), z.string()),
  state: z.enum(["created", "running", "exited"]),
  exitCode: z.number(),
  outOfMemory: z.boolean(),
  error: z.string(),
  imageId: z.string(),
  createdAtMs: z.number().transform(kernelDate),
  startedAtMs: z.number().transform(kernelDate).optional(),
  finishedAtMs: z.number().transform(kernelDate).optional(),
});
type Run = z.infer<typeof runSchema>;

/** The end of a container that was removed before the agent saw it end. Kubernetes gives it the same exit code. */
const unknownEnd = { exitCode: 137, error: "the container was removed from the engine, so its result is unknown" };

export class SingleRuns {
  readonly #uid: string;
  readonly #context: AgentContext;
  readonly #path: string;
  /** Undefined until the file is read. */
  #runs: readonly Run[] | undefined;

  constructor(uid: string, context: AgentContext) {
    this.#uid = uid;
    this.#context = context;
    this.#path = join(context.podsDirectory, uid, "single-runs.json");
  }

  /** Adds the recorded containers that the engine has lost, as ended ones. */
  async complete(inEngine: readonly RuntimeContainer[]): Promise<readonly RuntimeContainer[]> {
    this.#runs ??= await this.#read();
    const byId = new Map(inEngine.map((container) => [container.id, container]));
    for (const run of this.#runs) {
      const known = byId.get(run.id);
      // After a power cut, the engine may still have the container without its result.
      const lacksEnd = run.state === "exited" && known?.state !== "running";
      if (known === undefined || lacksEnd) byId.set(run.id, { ...known, ...toEndedContainer(run) });
    }
    return Array.from(byId.values());
  }

  /** Call it with each observation that `complete` has completed. Writes only when such a container starts or ends. */
  async record(pod: Pod, observed: ObservedPod, verdicts: ContainerVerdicts): Promise<void> {
    const before = this.#runs ?? [];
    const runs = observed.containers
      .filter((container) => container === findLatestContainer(observed, container.role, container.name))
      .filter((container) => before.some(({ id }) => id === container.id) || isLastRun(pod, container, verdicts))
      .map((container) => runSchema.parse(container))
      .sort((one, other) => (one.id < other.id ? -1 : 1));
    if (sameJson(runs, before)) return;
    this.#runs = runs;
    // A full disk must not hold up the pod. The record in memory serves until the agent restarts.
    await this.#write(runs).catch((thrown: unknown) =>
      this.#context.log.warn("cannot record the run of a container", { pod: this.#uid, error: messageOf(thrown) }),
    );
  }

  async #read(): Promise<readonly Run[]> {
    const text = await readFile(this.#path, "utf8").catch(ignoreMissingPath);
    return jsonAs(z.array(runSchema), text ?? "[]") ?? [];
  }

  async #write(runs: readonly Run[]): Promise<void> {
    await writeFile(`${this.#path}.new`, JSON.stringify(runs), { flush: true });
    await rename(`${this.#path}.new`, this.#path);
    for (const path of [dirname(this.#path), this.#context.podsDirectory]) {
      await using directory = await open(path);
      await directory.sync();
    }
  }
}

/** Whether no other container of this name will follow, however this one ends or has ended. */
function isLastRun(pod: Pod, container: PodContainer, verdicts: ContainerVerdicts): boolean {
  const { name, role, state } = container;
  if (state === "exited" && verdicts.get(name)?.type === "ended") return true;
  const spec = containersOf(pod).find((each) => each.name === name);
  // The init containers of a server run again at each of its starts, so they are not worth a write.
  if (spec === undefined || state === "created" || pod.spec.restartPolicy === "Always") return false;
  const policy = restartPolicyOf(pod, spec, role);
  return state === "running" ? policy === "Never" : !shouldRestart(policy, container);
}

function toEndedContainer(run: Run): RuntimeContainer {
  const { startedAtMs, finishedAtMs } = run;
  return { ...run, ...(run.state !== "exited" && unknownEnd), state: "exited", pid: 0, startedAtMs, finishedAtMs };
}
