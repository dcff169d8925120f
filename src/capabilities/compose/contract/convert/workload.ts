/** The workload of a pod: a Deployment, a DaemonSet or a Job, by the service's `deploy` and restart policy. */

import { labelKey } from "../../../../api/validation/names.ts";
import { contentVersion } from "../../../../lib/content-version.ts";
import { autoRollbackAnnotation } from "../../../rollouts/contract/annotations.ts";
import { appNameLabel, contentAnnotation, startsAfterAnnotation } from "../annotations.ts";
import { parseDurationSeconds } from "../units.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty } from "./conversion.ts";
import { bindMountLocation, dataPlaceAnnotation } from "./data-place.ts";
import type { DraftPod } from "./draft-pod.ts";
import { buildNetworkFields } from "./network-fields.ts";
import { podSecurityContext } from "./security.ts";

const conditions: ReadonlyMap<string, string> = new Map([
  ["service_started", "started"],
  ["service_healthy", "healthy"],
  ["service_completed_successfully", "completed"],
]);

interface PodFields {
  readonly containers: readonly Fields[];
  readonly placement: Fields;
}

export function addWorkload(pod: DraftPod, fields: PodFields, pods: readonly DraftPod[], conversion: Conversion): void {
  addDependencies(pod, pods, conversion);
  const retries = jobRetryLimit(pod, pods, conversion);
  const template = buildPodTemplate(
    pod,
    fields,
    conversion,
    retries === undefined ? undefined : retries > 0 ? "OnFailure" : "Never",
  );
  const { main, name, replicas } = pod;
  const annotations = {
    ...(retries === undefined && asksForRollback(pod, conversion) && { [autoRollbackAnnotation]: "true" }),
    ...Object.fromEntries(labelsToAnnotations(main.get("deploy", "labels"), conversion)),
    [dataPlaceAnnotation]: bindMountLocation(pod, conversion),
  };
  const object = { origin: `the service ${main.key}`, at: main.at, app: name, annotations };
  if (retries !== undefined) {
    const count = replicas === 1 ? undefined : replicas;
    const spec = { backoffLimit: retries, completions: count, parallelism: count, template };
    // A Job is immutable, so a changed spec gets a new name.
    const version = contentVersion(JSON.stringify(spec)).slice(0, 6);
    conversion.add({ apiVersion: "batch/v1", kind: "Job", name: `${name}-${version}`, ...object }, { spec });
    return;
  }
  const selector = { matchLabels: { [appNameLabel]: name } };
  if (pod.isGlobal)
    conversion.add({ apiVersion: "apps/v1", kind: "DaemonSet", name, ...object }, { spec: { selector, template } });
  else
    conversion.add(
      { apiVersion: "apps/v1", kind: "Deployment", name, ...object },
      { spec: { replicas, strategy: deploymentStrategy(pod), selector, template } },
    );
}

/** Whether one of the pod's services has `failure_action: rollback`. */
function asksForRollback({ services }: DraftPod, conversion: Conversion): boolean {
  const actions = services.flatMap((service) => service.get("deploy", "update_config", "failure_action") ?? []);
  for (const action of actions) {
    if (!["rollback", "pause", "continue"].includes(action.text()))
      throw action.error(`failure_action is ${action.quotedText()}: write rollback, pause or continue`);
    if (action.text() === "continue")
      conversion.note(
        action,
        "failure_action: continue has no effect, because an update waits for a failed pod: remove it",
      );
  }
  return actions.some((action) => action.text() === "rollback");
}

/** As with Compose, the old container ends before the new one starts, unless `update_config` says otherwise. */
function deploymentStrategy({ main, replicas }: DraftPod): Fields {
  const update = main.get("deploy", "update_config");
  const batch = update?.get("parallelism")?.asCount() ?? 1;
  const count = batch === 0 ? "100%" : batch;
  if (update?.get("order")?.text() === "start-first")
    return { type: "RollingUpdate", rollingUpdate: { maxSurge: count, maxUnavailable: 0 } };
  return replicas <= 1
    ? { type: "Recreate" }
    : { type: "RollingUpdate", rollingUpdate: { maxSurge: 0, maxUnavailable: count } };
}

/** The number of retries for the service's Job; undefined for a service that always runs. */
function jobRetryLimit(pod: DraftPod, pods: readonly DraftPod[], conversion: Conversion): number | undefined {
  const { main } = pod;
  const policies = pod.services.map((service) =>
    [service.get("deploy", "restart_policy", "condition"), service.get("restart")].find(Boolean),
  );
  const [policy] = policies;
  const [, word = "", attempts] = /^([a-z-]+)(?::(\d+))?$/.exec(policy?.text() ?? "") ?? [];
  if (policy?.text() && !["always", "unless-stopped", "any", "no", "none", "false", "on-failure"].includes(word))
    throw policy.error(`${policy.key} is ${policy.quotedText()}: write always, unless-stopped, on-failure or "no"`);
  const mode = main.get("deploy", "mode");
  if (mode !== undefined && !/^(replicated(-job)?|global)$/.test(mode.text()))
    throw mode.error(`the mode ${mode.quotedText()} is not possible: write replicated, replicated-job or global`);
  const isAwaited = pods.some((other) =>
    other.services.some(
      (service) => service.get("depends_on", main.key, "condition")?.text() === "service_completed_successfully",
    ),
  );
  const mayEnd = ["no", "none", "false", "on-failure"].includes(word);
  const isServer = pod.isOnHostNetwork || ["ports", "expose", "healthcheck"].some((key) => main.map().has(key));
  const isJob =
    !pod.isGlobal &&
    pod.services.length === 1 &&
    (isAwaited || mode?.text() === "replicated-job" || (mayEnd && !isServer));
  if (!isJob) {
    if (isAwaited)
      throw main.error(
        `${main.key} never completes, because it is global or shares its network: depend on service_started`,
      );
    for (const each of policies)
      if (each !== undefined && /^(no|none|false|on-failure)/.test(each.text()))
        conversion.note(
          each,
          `${each.key}: ${each.text()} is treated as always, because this service is a server: stop it with \`bramble scale\``,
        );
    return undefined;
  }
  if (word !== "on-failure" && (mayEnd || word === "")) return 0;
  return main.get("deploy", "restart_policy", "max_attempts")?.asCount() ?? Number(attempts ?? 1_000_000);
}

function addDependencies(pod: DraftPod, pods: readonly DraftPod[], conversion: Conversion): void {
  const waits = new Map<string, string>();
  for (const [name, dependency] of pod.services.flatMap((service) => service.get("depends_on")?.entries() ?? [])) {
    const written = dependency.getRequired("condition");
    const condition = conditions.get(written.text());
    if (condition === undefined)
      throw written.error(`the condition ${written.quotedText()} is none of ${[...conditions.keys()].join(", ")}`);
    const other = pods.find(({ services }) => services.some(({ key }) => key === name));
    const service = other?.services.find(({ key }) => key === name);
    const restart = dependency.get("restart");
    // Do not warn about a `restart` that was implied by `links`. Such a value has the link's line number.
    if (restart?.asBoolean() && restart.at.line !== dependency.at.line)
      conversion.note(
        restart,
        `restart has no effect: after a change of ${name}, use \`bramble rollout restart\` for ${pod.name}`,
      );
    dependency.get("required");
    if (other === undefined || other.replicas === 0) continue;
    if (other === pod) {
      if (condition !== "started")
        conversion.note(
          written,
          `the service starts together with ${name}, because they share a network: let it try again until ${name} answers`,
        );
      continue;
    }
    if (condition === "healthy" && service?.get("healthcheck")?.map().has("test") !== true)
      conversion.note(
        written,
        `${name} counts as healthy once it runs, because its image's HEALTHCHECK is not run: give it a healthcheck with a test`,
      );
    if (condition !== "started" || !waits.has(other.name)) waits.set(other.name, condition);
  }
  for (const [name, condition] of waits) pod.addToAnnotation(startsAfterAnnotation, `${name}=${condition}`);
}

/** Throws if the pods depend on each other in a cycle. Grouping services into one pod can create such a cycle. */
export function refuseDependencyCycle(pods: readonly DraftPod[]): void {
  const dependencyNames = (pod: DraftPod) =>
    (pod.annotations.get(startsAfterAnnotation) ?? "").split(",").map((item) => item.split("=")[0]);
  const left = new Set(pods);
  const isFree = (pod: DraftPod) => !left.values().some(({ name }) => dependencyNames(pod).includes(name));
  for (let free = pods.find(isFree); free !== undefined; free = left.values().find(isFree)) left.delete(free);
  const [stuck] = left;
  if (stuck !== undefined)
    throw stuck.main.error(
      `depends_on has a cycle among ${[...left].map(({ name }) => name).join(", ")}, because services that share a network start together: remove a dependency`,
    );
}

function buildPodTemplate(
  pod: DraftPod,
  { containers, placement }: PodFields,
  conversion: Conversion,
  restartPolicy: string | undefined,
): Fields {
  const all = (key: string) => pod.services.flatMap((service) => service.get(key) ?? []);
  const usesHostNamespace = (key: string) =>
    all(key).filter((mode) => {
      if (!/^(|host|private|shareable)$/.test(mode.text()))
        conversion.note(mode, `${key}: ${mode.text()} has no effect between pods: use host for both services`);
      return mode.text() === "host";
    }).length > 0 || undefined;
  const hostPID = usesHostNamespace("pid");
  const networkFields = buildNetworkFields(pod, conversion);
  const graces = all("stop_grace_period").map(parseDurationSeconds);
  const annotations = {
    ...Object.fromEntries(
      [...all("labels"), ...all("annotations")].flatMap((labels) => labelsToAnnotations(labels, conversion)),
    ),
    ...Object.fromEntries(pod.annotations),
    [contentAnnotation]: pod.contents.length > 0 ? contentVersion(JSON.stringify(pod.contents)).slice(0, 8) : undefined,
  };
  return {
    metadata: { labels: { [appNameLabel]: pod.name }, annotations: omitIfEmpty(annotations) },
    spec: {
      containers,
      volumes: omitIfEmpty([...pod.volumes].map(([name, source]) => ({ name, ...source }))),
      restartPolicy,
      ...placement,
      ...networkFields,
      hostPID,
      hostIPC: usesHostNamespace("ipc"),
      // With a shared PID namespace, the pause process reaps zombie processes, as Docker's `init` does.
      shareProcessNamespace: (all("init").filter((init) => init.asBoolean()).length > 0 && !hostPID) || undefined,
      securityContext: podSecurityContext(pod, conversion),
      os: all("stop_signal").length > 0 ? { name: "linux" } : undefined,
      terminationGracePeriodSeconds: graces.length > 0 ? Math.max(...graces) : 10,
      // Turn off Service variables: applications would mistake one such as REDIS_PORT=tcp://… for a setting.
      enableServiceLinks: false,
      automountServiceAccountToken: false,
    },
  };
}

/** Converts labels to annotations, except Traefik's, which have become an Ingress. */
function labelsToAnnotations(labels: Value | undefined, conversion: Conversion): [string, string][] {
  return (labels?.entries() ?? []).flatMap(([key, value]): [string, string][] => {
    if (/^traefik\./i.test(key)) return [];
    if (/^(com\.centurylinklabs\.|caddy|homepage\.|diun\.|autoheal|ofelia\.|wud\.)/.test(key))
      conversion.note(
        labels ?? value,
        "labels become annotations of the pod, which programs that ask Docker do not see: use that program's own settings",
      );
    if (labelKey(key) === undefined) return [[key, value.text()]];
    conversion.note(
      value,
      `the label ${JSON.stringify(key)} is left out: use at most 63 letters, digits and . _ - in its name`,
    );
    return [];
  });
}
