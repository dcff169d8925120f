/** How the containers of a Compose service start, restart and stop, where Kubernetes has no field for it. */

import { z } from "zod";
import { type AnnotatedObject, defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { lifecycleKey } from "#capabilities/rollouts/contract/annotations.ts";
import { ownValue } from "#lib/own-value.ts";

export const dependencyStates = ["started", "healthy", "completed"] as const;
export type DependencyState = (typeof dependencyStates)[number];

/** The longest interval, timeout or start period of a health check. */
export const healthSecondsMax = 7 * 86_400;

const seconds = z.int().min(0).max(healthSecondsMax).optional();

/** Changes to the image's `HEALTHCHECK`. A container with a readiness probe uses only the start period and its interval. */
const healthSchema = z.object({
  isDisabled: z.boolean().optional(),
  intervalSeconds: seconds,
  timeoutSeconds: seconds,
  retries: z.int().min(0).optional(),
  startPeriodSeconds: seconds,
  startIntervalSeconds: seconds,
});

const hookSchema = z.object({
  command: z.array(z.string()),
  user: z.string().optional(),
  workingDir: z.string().optional(),
  env: z.array(z.string()).optional(),
});

const containerSchema = z.object({
  /** The container is not started again after it has ended by itself with status 0. */
  restart: z.literal("on-failure").optional(),
  /** The maximum number of restarts after failures. Without it, there is no limit. */
  retries: z.int().min(0).optional(),
  /** Whether the pod stays Ready after the container has ended with status 0. */
  mayComplete: z.boolean().optional(),
  /**
   * The states that other containers must have before a start, by their names. `APP/CONTAINER` is one of another pod on the
   * same board.
   */
  startsAfter: z.record(z.string(), z.enum(dependencyStates)).optional(),
  /** The names in `startsAfter` that the container no longer waits for once they have failed. */
  optional: z.array(z.string()).optional(),
  /** The container that sets up the pod's network, such as a VPN. This container runs only while that one does. */
  networkOwner: z.string().optional(),
  health: healthSchema.optional(),
  postStart: z.array(hookSchema).optional(),
  preStop: z.array(hookSchema).optional(),
});

const lifecycleSchema = z.object({
  containers: z.record(z.string(), containerSchema).optional(),
  /** The names in the annotation `starts-after` that the pod no longer waits for once they have failed. */
  optional: z.array(z.string()).optional(),
  /** The containers that keep their own PID namespace, although the pod shares one or has the board's. */
  ownProcesses: z.array(z.string()).optional(),
  /** Each `container` also mounts the `VOLUME`s of the container `lender` in the pods of `app`. */
  volumesFrom: z
    .array(z.object({ container: z.string(), app: z.string(), lender: z.string(), readOnly: z.boolean().optional() }))
    .optional(),
  /** Present if the pod writes lasting data: the other services of its file that may write there, too. */
  writesWith: z.array(z.string()).optional(),
});

export type Lifecycle = z.infer<typeof lifecycleSchema>;
export type ContainerLifecycle = z.infer<typeof containerSchema>;

/** On a pod: its containers' restart policies, order and hooks. The `HEALTHCHECK`s of its images are run. */
export const lifecycleAnnotation = defineJsonAnnotation(lifecycleKey, lifecycleSchema);

export function findContainerLifecycle(lifecycle: Lifecycle | undefined, name: string): ContainerLifecycle {
  return ownValue(lifecycle?.containers, name) ?? {};
}

/** A container of another pod on the same board, for which a container waits. */
export interface AwaitedSibling {
  /** The other pod's `app.kubernetes.io/name`. */
  readonly app: string;
  readonly container: string;
  readonly state: DependencyState;
  readonly isOptional: boolean;
}

export function listAwaitedSiblings({ startsAfter = {}, optional = [] }: ContainerLifecycle): AwaitedSibling[] {
  return Object.entries(startsAfter).flatMap(([name, state]) => {
    const [app = "", container] = name.split("/");
    return container === undefined ? [] : { app, container, state, isOptional: optional.includes(name) };
  });
}

/** Lists what any container of a pod, or of a workload's pods, waits for on its own board. */
export function readAwaitedSiblings(object: AnnotatedObject): AwaitedSibling[] {
  return Object.values(lifecycleAnnotation.read(object).value?.containers ?? {}).flatMap(listAwaitedSiblings);
}

export function describeState(name: string, state: string): string {
  return `${name} ${state === "healthy" ? "is" : "has"} ${state}`;
}

/** On a Compose service's workload: the services whose restart also restarts this one. */
export const restartsWithAnnotation = "bramble.io/restarts-with";

/** A pod has this condition, with the status `False`, while a health check has used up its retries. */
export const healthyCondition = "bramble.io/Healthy";
