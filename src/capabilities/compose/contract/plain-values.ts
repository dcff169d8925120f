/** Tells where an earlier release has left a project's values and files outside Secrets, and how to end that. */

import { quote } from "shlex";
import { z } from "zod";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { readRules, secretValuesRules } from "./earlier-rules.ts";
import { isSaltedTemplate } from "./salt-content.ts";
import { type DataWorkload, parseWorkloads } from "./workload-data.ts";

/** The kinds that `describeLeftValues` looks at, with their plurals and API versions. */
export const leftKinds = [
  { kind: "ReplicaSet", plural: "replicasets", apiVersion: "apps/v1" },
  { kind: "ControllerRevision", plural: "controllerrevisions", apiVersion: "apps/v1" },
  { kind: "ConfigMap", plural: "configmaps", apiVersion: "v1" },
] as const;

const templateHolderSchema = z.object({ spec: z.object({ template: z.unknown() }) });
const secretVolumeSchema = z.object({ secret: z.object({ secretName: z.string() }) });

/** Returns a notice if one project's `objects` include a workload that may still show its values. */
export function describePlainValues(objects: readonly PlainObject[]): string | undefined {
  const earlier = parseWorkloads(objects).filter(
    (workload) => readRules(workload.object) < secretValuesRules && mayHaveValues(workload),
  );
  const [first] = earlier;
  if (first === undefined) return undefined;
  const [namespace = "", source] = first.object.metadata.annotations?.[sourceAnnotation]?.split("/") ?? [];
  const remedy =
    source === undefined
      ? "The next apply moves them into Secrets, and restarts the services that have some"
      : `The next change of the project moves them into Secrets. For the command that does so now: bramble describe -n ${quote(namespace)} manifestsource ${quote(source)}`;
  const names = earlier.map(({ service }) => service).join(", ");
  return `An earlier release applied ${names}, so the role view can read the variables and commands there. ${remedy}`;
}

function mayHaveValues({ containers, volumes }: DataWorkload): boolean {
  const fields = ["env", "envFrom", "command", "args", "readinessProbe", "lifecycle"];
  return (
    containers.some((container) => fields.some((field) => field in container)) ||
    volumes.some((volume) => "configMap" in volume || "projected" in volume)
  );
}

/** Returns a notice if `others`, objects of `leftKinds`, still have values that the workloads now keep in Secrets. */
export function describeLeftValues(
  objects: readonly PlainObject[],
  others: readonly PlainObject[],
): string | undefined {
  const workloads = parseWorkloads(objects).filter(({ object }) => isSaltedTemplate(readTemplate(object)));
  const left = others.filter((other) => workloads.some((workload) => isLeftBy(workload, other)));
  if (left.length === 0) return undefined;
  const names = left.map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`).join(" ");
  return `Earlier revisions may still show values that are now in Secrets. Once the new pods run, delete them: bramble delete -n ${left[0]?.metadata.namespace} ${names}`;
}

/** The copies of ConfigMaps that a revision has kept are deleted with it. */
function isLeftBy({ object, volumes }: DataWorkload, other: PlainObject): boolean {
  const { name, ownerReferences = [] } = other.metadata;
  if (other.kind === "ConfigMap")
    return volumes.some((volume) => secretVolumeSchema.safeParse(volume).data?.secret.secretName === name);
  // A ReplicaSet inherits the rules of its Deployment. A ControllerRevision has none.
  if (!ownerReferences.some(({ uid }) => uid === object.metadata.uid) || readRules(other) >= secretValuesRules)
    return false;
  return !isSaltedTemplate(readTemplate(other["data"] ?? other));
}

function readTemplate(holder: unknown): unknown {
  return templateHolderSchema.safeParse(holder).data?.spec.template;
}
