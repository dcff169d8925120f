/** The workload of a pod: a Deployment, a DaemonSet or a Job, by the service's `deploy` and restart policy. */

import { describeInstruction, findInstruction, listInstructions } from "#api/rules/manifests/foreign-instructions.ts";
import { labelKey } from "#api/validation/names.ts";
import { devicePrefix } from "#capabilities/devices/contract/device-names.ts";
import { contentAnnotation, steeringAnnotations } from "#capabilities/rollouts/contract/annotations.ts";
import { questionAnnotations } from "#capabilities/rollouts/contract/not-now-names.ts";
import { assert } from "#lib/assert.ts";
import { contentVersion } from "#lib/content-version.ts";
import { appNameLabel } from "../annotations.ts";
import { lifecycleAnnotation, restartsWithAnnotation } from "../lifecycle.ts";
import { parseDurationSeconds } from "../units.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty } from "./conversion.ts";
import { bindMountLocation, dataPlaceAnnotation } from "./data-place.ts";
import { addWaits, isBetweenPods, readDependencies, sortByDependencies } from "./dependencies.ts";
import type { DraftPod } from "./draft-pod.ts";
import { buildNetworkFields } from "./network-fields.ts";
import { convertRestartPolicies, type JobPolicy } from "./restart-policy.ts";
import { podSecurityContext } from "./security.ts";
import { describeSharing, findWritingPartners } from "./sharing.ts";
import { buildQuestionAnnotations } from "./stop-question.ts";
import { convertUpdatePace, readUpdateAnnotations, warnOfJobLabels, workloadLabels } from "./update-settings.ts";

export interface PodFields {
  readonly containers: readonly Fields[];
  readonly placement: Fields;
}

/** Docker's default for `stop_grace_period`. */
const defaultGraceSeconds = 10;
const watchtowerPrefix = "com.centurylinklabs.";
/** The labels of programs that read them from Docker, Swarm or Podman. */
const dockerToolLabel =
  /^(caddy|autoheal|(homepage|diun|ofelia|wud|sablier|tsdproxy|deunhealth|docker-volume-backup|shepherd|gantry|swarm\.cronjob|com\.df|com\.docker\.lb)\.|io\.containers\.autoupdate)/;

export function addWorkloads(fieldsByPod: ReadonlyMap<DraftPod, PodFields>, conversion: Conversion): void {
  const pods = [...fieldsByPod.keys()];
  const dependencies = readDependencies(pods);
  const templates = new Map<DraftPod, Fields>();
  const partners = findWritingPartners(fieldsByPod, conversion);
  for (const pod of sortByDependencies(pods, dependencies)) {
    const fields = fieldsByPod.get(pod);
    assert(fields !== undefined, "sorting adds no pod");
    const own = dependencies.filter((dependency) => dependency.pod === pod);
    const optional = addWaits(pod, own);
    const job = convertRestartPolicies(pod, dependencies);
    // With `restart: true`, the other pod's template counts as content, so that its change replaces this pod too.
    const followed = [
      ...new Set(own.filter((each) => each.restarts && isBetweenPods(each)).map((each) => each.otherPod)),
    ];
    pod.contents.push(...followed.map((other) => templates.get(other)));
    const template = buildPodTemplate(pod, fields, conversion, job?.restartPolicy);
    templates.set(pod, template);
    // The leader copies the lifecycle annotation to the pods, so that its change needs no rollout.
    const annotations = {
      ...lifecycleAnnotation.entry({
        containers: omitIfEmpty(Object.fromEntries(pod.lifecycles)),
        optional,
        ...describeSharing(pod, pods, conversion),
        writesWith: partners.get(pod),
      }),
      [restartsWithAnnotation]: followed.map(({ name }) => name).join(",") || undefined,
    };
    addWorkload(pod, { template, job, annotations }, conversion);
  }
}

interface WorkloadFields {
  readonly template: Fields;
  /** Undefined unless the workload is a Job. */
  readonly job: JobPolicy | undefined;
  readonly annotations: Fields;
}

function addWorkload(
  pod: DraftPod,
  { template, job, annotations: added }: WorkloadFields,
  conversion: Conversion,
): void {
  const { main, name, replicas } = pod;
  if (job !== undefined) warnOfJobLabels(pod, conversion);
  const annotations: Record<string, unknown> = {
    ...(job === undefined && readUpdateAnnotations(pod, conversion)),
    ...Object.fromEntries(listSharedUpdateLimits(pod)),
    ...Object.fromEntries(
      labelsToAnnotations(main.get("deploy", "labels"), conversion).filter(
        ([key]) => !questionAnnotations.includes(key),
      ),
    ),
    ...added,
    [dataPlaceAnnotation]: bindMountLocation(pod, conversion),
  };
  // The Project has these.
  if (pod.isGlobal && job === undefined) for (const key of steeringAnnotations) delete annotations[key];
  const object = { origin: `the service ${main.key}`, at: main.at, app: name, annotations };
  if (job !== undefined) {
    const count = replicas === 1 ? undefined : replicas;
    const spec = { backoffLimit: job.backoffLimit, completions: count, parallelism: count, template };
    // A Job is immutable, so a changed spec gets a new name.
    const version = contentVersion(JSON.stringify(spec)).slice(0, 6);
    conversion.add({ apiVersion: "batch/v1", kind: "Job", name: `${name}-${version}`, ...object }, { spec });
    return;
  }
  const selector = { matchLabels: { [appNameLabel]: name } };
  const spec = { ...convertUpdatePace(pod, conversion), selector, template };
  if (pod.isGlobal) conversion.add({ apiVersion: "apps/v1", kind: "DaemonSet", name, ...object }, { spec });
  else conversion.add({ apiVersion: "apps/v1", kind: "Deployment", name, ...object }, { spec: { replicas, ...spec } });
}

/** The labels that keep updates from a shared pod. In its template, another service's label may overwrite them. */
function listSharedUpdateLimits({ services }: DraftPod): [string, string][] {
  if (services.length === 1) return [];
  return services
    .flatMap((service) => service.get("labels")?.entries() ?? [])
    .filter(([key]) => key.startsWith(watchtowerPrefix))
    .map(([key, value]): [string, string] => [key, readLabel(key, value) ?? ""])
    .filter(([key, text]) => findInstruction({ labels: { [key]: text } }, "noUpdates", "notifyOnly") !== undefined);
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
  const graces = pod.services
    .map((service) => service.get("stop_grace_period"))
    .map((grace) => (grace === undefined ? defaultGraceSeconds : parseDurationSeconds(grace)));
  const annotations = {
    ...Object.fromEntries(
      [...all("labels"), ...all("annotations")]
        .flatMap((labels) => labelsToAnnotations(labels, conversion))
        .filter(([key]) => !workloadLabels.includes(key)),
    ),
    ...buildQuestionAnnotations(pod),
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
      terminationGracePeriodSeconds: Math.max(...graces),
      // Turn off Service variables: applications would mistake one such as REDIS_PORT=tcp://… for a setting.
      enableServiceLinks: false,
      automountServiceAccountToken: false,
    },
  };
}

/** A label that is fully obeyed needs no note. */
function noteWatchtowerLabel(key: string, value: Value, conversion: Conversion): void {
  const [instruction] = listInstructions({ labels: { [key]: value.text() } });
  if (instruction === undefined)
    conversion.note(
      value,
      `${key} has no effect: choose image updates with the label bramble.io/updates, such as patch, notify or off`,
    );
  else if (instruction.report !== undefined) conversion.note(value, describeInstruction(instruction));
}

/**
 * Returns a label's text as viewers may see it, or undefined if it must be left out. Only a name with a prefix, such as
 * `prometheus.io/port`, has a reader in the fleet. Any other label may have a password, so only its name stays.
 */
function readLabel(key: string, value: Value): string | undefined {
  if (/(^|\.)bramble\.io\//.test(key)) return value.text();
  if (key.includes("/")) return value.at.isSecret ? undefined : value.text();
  // The fleet does not run Watchtower's commands, but holds back the updates of a service that has one.
  const isObeyed = key.startsWith(watchtowerPrefix) && !key.includes(".lifecycle.");
  return isObeyed || value.text() === "" ? value.text() : "(hidden)";
}

/** Converts labels to annotations, except Traefik's, which have become an Ingress. */
function labelsToAnnotations(labels: Value | undefined, conversion: Conversion): [string, string][] {
  return (labels?.entries() ?? []).flatMap(([key, value]): [string, string][] => {
    // In a list, the name of a label without a value may come from a variable.
    const isLeftOut = value.text() === "" && (key.startsWith(devicePrefix) || value.at.isSecret);
    if (/^traefik\./i.test(key) || isLeftOut) return [];
    const text = readLabel(key, value);
    if (text === undefined) {
      const why = "everybody who may view the service could read its secret value";
      conversion.note(
        value,
        `this label is left out, because ${why}: to keep it, write the value into the Compose file`,
      );
      return [];
    }
    if (key.startsWith(watchtowerPrefix)) noteWatchtowerLabel(key, value.withData(text), conversion);
    if (dockerToolLabel.test(key))
      conversion.note(
        labels ?? value,
        "labels become annotations of the pod, which programs that ask Docker do not see: use that program's own settings",
      );
    if (labelKey(key) === undefined) return [[key, text]];
    conversion.note(
      value,
      `the label ${JSON.stringify(key)} is left out: use at most 63 letters, digits and . _ - in its name`,
    );
    return [];
  });
}
