/** `restart` and `deploy.restart_policy`: whether a service is a Job, and when its container is started again. */

import type { Value } from "../value.ts";
import type { Dependency } from "./dependencies.ts";
import type { DraftPod } from "./draft-pod.ts";

interface RestartPolicy {
  /** Undefined if the service has neither key. */
  readonly when: "always" | "on-failure" | "never" | undefined;
  /** The maximum number of restarts after failures; undefined for no limit. */
  readonly retries: number | undefined;
}

const policyWords: ReadonlyMap<string, RestartPolicy["when"]> = new Map([
  ...["always", "unless-stopped", "any"].map((word) => [word, "always"] as const),
  ...["no", "none", "false"].map((word) => [word, "never"] as const),
  ["on-failure", "on-failure"],
]);

export interface JobPolicy {
  readonly restartPolicy: "Never" | "OnFailure";
  readonly backoffLimit: number;
}

function readRestartPolicy(service: Value): RestartPolicy {
  const policy = [service.get("deploy", "restart_policy", "condition"), service.get("restart")].find(Boolean);
  const [, word = "", attempts] = /^([a-z-]+)(?::(\d{1,9}))?$/.exec(policy?.text() ?? "") ?? [];
  const when = policyWords.get(word);
  if (policy?.text() && when === undefined)
    throw policy.error(`${policy.key} is ${policy.quotedText()}: write always, unless-stopped, on-failure or "no"`);
  if (when !== "on-failure") return { when, retries: when === "never" ? 0 : undefined };
  // For Docker, 0 attempts means no limit.
  return {
    when,
    retries: (service.get("deploy", "restart_policy", "max_attempts")?.asCount() ?? Number(attempts)) || undefined,
  };
}

/** Returns the policy of the pod's Job. If the pod is no Job, adds the policies to its containers instead. */
export function convertRestartPolicies(pod: DraftPod, dependencies: readonly Dependency[]): JobPolicy | undefined {
  const { main } = pod;
  const mode = main.get("deploy", "mode");
  if (mode !== undefined && !/^(replicated(-job)?|global)$/.test(mode.text()))
    throw mode.error(`the mode ${mode.quotedText()} is not possible: write replicated, replicated-job or global`);
  const { when, retries } = readRestartPolicy(main);
  const isAwaited = mustComplete(main, dependencies);
  const isOneShot = (when === "never" || when === "on-failure") && !isServer(main, pod, dependencies);
  if (!pod.isGlobal && pod.services.length === 1 && (isAwaited || isOneShot || mode?.text() === "replicated-job")) {
    // With `OnFailure`, a Job would end its last attempt as soon as that has started.
    if (when === undefined || retries !== undefined) return { restartPolicy: "Never", backoffLimit: retries ?? 0 };
    return { restartPolicy: "OnFailure", backoffLimit: 1_000_000 };
  }
  if (isAwaited && pod.services.length > 1)
    throw main.error(`${main.key} never completes, because it shares its network: depend on service_started`);
  for (const service of pod.services) addContainerPolicy(service, pod, dependencies);
  return undefined;
}

/** A service without a policy is restarted after a failure, unlike with Docker: on a board, nobody else would do it. */
function addContainerPolicy(service: Value, pod: DraftPod, dependencies: readonly Dependency[]): void {
  const { when, retries } = readRestartPolicy(service);
  const isAwaited = mustComplete(service, dependencies);
  if (when === "always" && !isAwaited) return;
  pod.addToLifecycle(service, {
    restart: "on-failure",
    retries: isAwaited && when === undefined ? 0 : retries,
    mayComplete: isAwaited || !isServer(service, pod, dependencies) || undefined,
  });
}

function mustComplete(service: Value, dependencies: readonly Dependency[]): boolean {
  return dependencies.some(({ other, state }) => other === service && state === "completed");
}

/** Whether the file shows that the service is meant to keep running. */
function isServer(service: Value, pod: DraftPod, dependencies: readonly Dependency[]): boolean {
  if (service === pod.main && (pod.isOnHostNetwork || pod.services.length > 1)) return true;
  if (dependencies.some(({ other, state }) => other === service && state === "healthy")) return true;
  return ["ports", "expose", "healthcheck"].some((key) => service.map().has(key));
}
