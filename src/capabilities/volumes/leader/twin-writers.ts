/** Tells a renamed workload from one that shares another's data on purpose. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { parseTime } from "#api/meta/time.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { firstCreatedAnnotation } from "#api/rules/applications/first-created.ts";
import { repositoryOf } from "#api/rules/images/image-name.ts";
import { hasSurge, toleratesWriters } from "#api/rules/one-writer.ts";
import { describeVolume } from "../contract/written-data.ts";

/** Workloads that were created closer together than this come from one apply. */
const oneApplyMs = 2_000;

/** Compose services are judged by their files instead. A Job beside a server is its backup or migration. */
export function shareOnPurpose(one: ApiObject, other: ApiObject): boolean {
  const both = [one, other];
  return (
    comeFromOneApply(one, other) ||
    both.every(({ metadata }) => metadata.labels?.[composeProjectLabel] !== undefined) ||
    both.some((each) => each.kind === "Job" || overlapsItself(each))
  );
}

function overlapsItself(workload: ApiObject): boolean {
  if (workload.kind === "Deployment") return toleratesWriters(workload as Deployment);
  return workload.kind === "DaemonSet" && hasSurge(workload as DaemonSet);
}

/** Both times must agree: a restore creates all workloads at once, and a renamed export has the original's annotation. */
function comeFromOneApply({ metadata: one }: ApiObject, { metadata: other }: ApiObject): boolean {
  const areClose = (first = "", second = "") =>
    Math.abs((parseTime(first) ?? 0) - (parseTime(second) ?? 0)) < oneApplyMs;
  return (
    areClose(one.creationTimestamp, other.creationTimestamp) &&
    areClose(one.annotations?.[firstCreatedAnnotation], other.annotations?.[firstCreatedAnnotation])
  );
}

/** Whether both pods run the same program of the same image repository, with the volume at the same path. */
export function runSameServer(one: Pod, other: Pod, volume: Volume): boolean {
  return !listServers(one, volume).isDisjointFrom(listServers(other, volume));
}

function listServers({ spec }: Pod, volume: Volume): ReadonlySet<string> {
  const names = (spec.volumes ?? []).filter((each) => describeVolume(each) === describeVolume(volume));
  const servers = spec.containers.flatMap(({ image = "", command = [], args = [], volumeMounts = [] }) =>
    volumeMounts
      .filter((mount) => !mount.readOnly && names.some(({ name }) => name === mount.name))
      .map(({ mountPath, subPath, subPathExpr }) =>
        JSON.stringify([repositoryOf(image), nameProgram([...command, ...args]), mountPath, subPath, subPathExpr]),
      ),
  );
  return new Set(servers);
}

/** A worker differs from its web server before the first option, whereas a server's options may change with its name. */
function nameProgram(words: readonly string[]): readonly string[] {
  const firstOption = words.findIndex((word) => word.startsWith("-"));
  const isScript = /^(.*\/)?(ba|da|a)?sh$/.test(words[0] ?? "");
  return firstOption === -1 || isScript ? words : words.slice(0, firstOption);
}
