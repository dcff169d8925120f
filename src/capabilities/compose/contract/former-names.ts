/** Keeps the names at which services find their siblings, for the boards that run an earlier revision of a project. */

import { z } from "zod";
import { listObjects } from "#api/requests/plain-objects.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { allPortsAnnotation } from "#api/services/all-ports.ts";
import { podTargets } from "#api/services/pod-targets.ts";
import { appNameLabel, projectLabel } from "./annotations.ts";
import { readSiblingGroups, type SiblingGroup, siblingNames } from "./siblings.ts";
import { readProjectLabel } from "./workload-data.ts";

/** On the pods of a replicated service that was global before: tells them from those that its DaemonSet still has. */
const replicatedLabel = "bramble.io/replicated";

/**
 * Returns the entries of the project with this key, and further Services. `live` has the namespace's workloads and Services,
 * and the Project's revisions.
 */
export function keepFormerNames<Entry extends { readonly object: PlainObject }>(
  key: string,
  entries: readonly Entry[],
  live: readonly PlainObject[],
): Entry[] {
  const own = live.filter((object) => readProjectLabel(object) === key);
  const findLive = (kind: string, name: string | undefined) =>
    own.find((each) => each.kind === kind && each.metadata.name === name);
  const versions = live
    .filter(({ kind, metadata }) => kind === "ControllerRevision" && metadata.labels?.[podProjectLabel] === key)
    .flatMap(({ metadata }) => metadata.labels?.[hashLabel] ?? []);
  const offered = new Set(entries.flatMap(({ object }) => readSiblingGroups(object.metadata).flatMap(listPairs)));
  // The label stays, because its removal would restart the service.
  const wasGlobal = (service: string | undefined) =>
    entries.some(({ object }) => object.kind === "Deployment" && object.metadata.name === service) &&
    (findLive("DaemonSet", service) !== undefined || hasReplicatedLabel(findLive("Deployment", service)));
  return entries.flatMap((entry): Entry[] => {
    const { object } = entry;
    const { kind, metadata } = object;
    const service = metadata.labels?.[appNameLabel];
    if (!wasGlobal(service)) {
      const before = kind === "Service" ? findLive(kind, metadata.name) : undefined;
      return [before === undefined ? entry : { ...entry, object: withFormerGroups(object, before, offered, versions) }];
    }
    const former = kind === "Deployment" && findLive("DaemonSet", service) && buildFormerAddress(object, own);
    return [...(former ? [{ ...entry, object: former }] : []), { ...entry, object: withReplicatedLabel(object) }];
  });
}

function listPairs({ callers, names }: SiblingGroup): string[] {
  return callers.flatMap((caller) => names.map((name) => `${caller} ${name}`));
}

/** A name that another Service has now is left to that one. A former name ends with the last revision that may use it. */
function withFormerGroups(
  object: PlainObject,
  before: PlainObject,
  offered: ReadonlySet<string>,
  kept: readonly string[],
): PlainObject {
  const groups = readSiblingGroups(object.metadata);
  const former = readSiblingGroups(before.metadata).flatMap((group) =>
    group.callers.flatMap((caller) => {
      const names = group.names.filter((name) => !offered.has(`${caller} ${name}`));
      const versions = [...new Set(group.versions ?? kept)].filter((version) => kept.includes(version)).sort();
      return names.length > 0 && versions.length > 0 ? { callers: [caller], names, versions } : [];
    }),
  );
  if (groups.length === 0 || former.length === 0) return object;
  const annotations = { ...object.metadata.annotations, ...siblingNames.entry([...groups, ...former]) };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

const texts = z.record(z.string(), z.string());
const serviceSchema = z.looseObject({ selector: texts, ports: z.unknown().optional() });
const deploymentSchema = z.looseObject({ template: z.looseObject({ metadata: z.looseObject({ labels: texts }) }) });

function hasReplicatedLabel(deployment: PlainObject | undefined): boolean {
  return deploymentSchema.safeParse(deployment?.["spec"]).data?.template.metadata.labels[replicatedLabel] !== undefined;
}

function withReplicatedLabel(object: PlainObject): PlainObject {
  const added = { [replicatedLabel]: "true" };
  if (object.kind === "Service") {
    const spec = serviceSchema.parse(object["spec"]);
    return { ...object, spec: { ...spec, selector: { ...spec.selector, ...added } } };
  }
  if (object.kind !== "Deployment") return object;
  const { template, ...spec } = deploymentSchema.parse(object["spec"]);
  const metadata = { ...template.metadata, labels: { ...template.metadata.labels, ...added } };
  return { ...object, spec: { ...spec, template: { ...template, metadata } } };
}

/** The replicated service takes the lasting address. This Service leads the earlier revisions' boards to their own pods. */
function buildFormerAddress({ metadata }: PlainObject, own: readonly PlainObject[]): PlainObject | undefined {
  const { name = "", namespace, labels } = metadata;
  const before = own.find(
    (each) => each.metadata.labels?.[appNameLabel] === name && readSiblingGroups(each.metadata).length > 0,
  );
  if (before === undefined) return undefined;
  const annotations = { [allPortsAnnotation]: "1/1", ...siblingNames.entry([...readSiblingGroups(before.metadata)]) };
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: `${name}--address`, namespace, labels, annotations },
    spec: {
      selector: { [appNameLabel]: name, [podProjectLabel]: readProjectLabel(before) },
      publishNotReadyAddresses: true,
      internalTrafficPolicy: "Local",
      ports: serviceSchema.parse(before["spec"]).ports,
    },
  };
}

/** Reads what `keepFormerNames` and `withFormerPorts` need beside the workloads in `live`. Only a project with global services needs anything. */
export async function listEarlierNames(send: SendRequest, key: string, live: readonly PlainObject[]) {
  const set = live.find((object) => object.kind === "DaemonSet" && readProjectLabel(object) === key);
  if (set === undefined) return [];
  const list = (resource: string, label: string) =>
    listObjects(send, { resource, namespace: set.metadata.namespace }, { labelSelector: `${label}=${key}` }).catch(
      ignoreStatus(httpStatus.forbidden),
    );
  const hasTargets = (object: PlainObject) =>
    readProjectLabel(object) === key &&
    object.kind === "DaemonSet" &&
    podTargets.read(Object(object["spec"]).template).value;
  const lists = await Promise.all([
    list("services", projectLabel),
    list("controllerrevisions", podProjectLabel),
    live.some(hasTargets) ? list("pods", podProjectLabel) : [],
  ]);
  return lists.flatMap((objects) => objects ?? []);
}
