/** Carries out the orders to stop, start or restart the containers of one pod. A file has the last one, so that none is repeated. */

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import type { AgentContext } from "#agent/agent-context.ts";
import { findLatestContainer, type ObservedPod, type PodContainer } from "#agent/pod/observed-pod.ts";
import type { ContainerVerdict, ContainerVerdicts } from "#agent/pod/plan.ts";
import { podDirectory } from "#agent/pod/pod-mounts.ts";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import { type ContainerOrder, containerOrderAnnotation } from "#api/rules/container-order.ts";
import { messageOf } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { findContainerLifecycle, lifecycleAnnotation } from "../contract/lifecycle.ts";

const recordSchema = z.object({
  /** The order's annotation. */
  order: z.string(),
  /** The ids of the runs that an order has stopped, or is stopping. */
  stopped: z.array(z.string()),
  /** The ids of the runs that the order wants to be followed by another one. */
  due: z.array(z.string()),
});
type OrderRecord = z.infer<typeof recordSchema>;

const noRecord: OrderRecord = { order: "", stopped: [], due: [] };

export class ContainerOrders {
  readonly #uid: string;
  readonly #context: AgentContext;
  /** Undefined until the file is read. */
  #record: OrderRecord | undefined;

  constructor(uid: string, context: AgentContext) {
    this.#uid = uid;
    this.#context = context;
  }

  /** Takes note of a new order, and marks the runs that orders have ended. Call it before `applyOrder`. */
  async markStopped(pod: Pod, observed: ObservedPod): Promise<ObservedPod> {
    const order = containerOrderAnnotation.read(pod).value;
    if (order === undefined) return observed;
    const path = join(podDirectory(this.#uid, this.#context), "container-order.json");
    const before = this.#record ?? jsonAs(recordSchema, await readFile(path, "utf8").catch(() => "")) ?? noRecord;
    const record = planRecord(before, order, pod, observed);
    this.#record = record;
    if (record !== before) await this.#write(path, record);
    const containers = observed.containers.map((run) =>
      run.state === "exited" && record.stopped.includes(run.id) ? { ...run, wasStopped: true } : run,
    );
    return { ...observed, containers };
  }

  /** Changes the verdicts that the pod's containers would get without an order. */
  applyOrder(pod: Pod, observed: ObservedPod, verdicts: ContainerVerdicts): ContainerVerdicts {
    const order = containerOrderAnnotation.read(pod).value;
    if (order === undefined) return verdicts;
    const { due } = this.#record ?? noRecord;
    const graceSeconds = order.graceSeconds ?? pod.spec.terminationGracePeriodSeconds;
    const changed = new Map(verdicts);
    for (const { name } of pod.spec.containers) {
      const run = findLatestContainer(observed, "app", name);
      if (order.action !== "stop" && !due.includes(run?.id ?? "")) continue;
      if (run?.state === "running") changed.set(name, { type: "stop", message: messages[order.action], graceSeconds });
      else if (order.action === "stop") changed.set(name, run === undefined ? neverStarted : stopped);
      else if (!verdicts.has(name)) changed.set(name, { type: "startAtOnce" });
    }
    return changed;
  }

  /** The runs that the order wants to be followed by another one, whatever their restart policy says. */
  listDue({ containers }: ObservedPod) {
    return containers.filter(({ id }) => this.#record?.due.includes(id));
  }

  async #write(path: string, record: OrderRecord): Promise<void> {
    try {
      await makeDirectories(this.#context.podsDirectory, 0o700);
      await makeDirectories(podDirectory(this.#uid, this.#context));
      await writeFile(path, JSON.stringify(record), { flush: true });
    } catch (thrown) {
      // A full disk must not prevent a stop. The record in memory serves until the agent restarts.
      this.#context.log.warn("cannot record an order for containers", { pod: this.#uid, error: messageOf(thrown) });
    }
  }
}

const messages = {
  stop: "The service is being stopped",
  restart: "The service is being restarted",
  start: "The service is being started",
};

/** The pod stays Ready, as with a script that has completed. Otherwise rollouts, drains and upgrades would wait for it. */
const stopped: ContainerVerdict = { type: "ended", isDone: true };

const neverStarted: ContainerVerdict = {
  type: "wait",
  problem: { reason: stoppedByOrder, message: "the service is stopped: start it with `bramble compose start`" },
};

/** Returns `before` itself if it is the record of this order. Pure. */
function planRecord(before: OrderRecord, order: ContainerOrder, pod: Pod, observed: ObservedPod): OrderRecord {
  const text = containerOrderAnnotation.text(order);
  if (before.order === text) return before;
  const latest = pod.spec.containers.flatMap(({ name }) => findLatestContainer(observed, "app", name) ?? []);
  const running = latest.filter(({ state }) => state === "running").map(({ id }) => id);
  const lifecycle = lifecycleAnnotation.read(pod).value;
  const hasCompleted = ({ id, name, state, exitCode }: PodContainer) =>
    state === "exited" &&
    exitCode === 0 &&
    !before.stopped.includes(id) &&
    findContainerLifecycle(lifecycle, name).mayComplete === true;
  const repeats = order.action === "restart" || order.repeats === true;
  const ended = latest.filter((run) => run.state !== "running" && (repeats || !hasCompleted(run))).map(({ id }) => id);
  const earlier = observed.containers.map(({ id }) => id).filter((id) => before.stopped.includes(id));
  if (order.action === "start") return { order: text, stopped: earlier, due: ended };
  const due = order.action === "restart" ? [...running, ...ended] : [];
  return { order: text, stopped: [...earlier, ...running], due };
}
