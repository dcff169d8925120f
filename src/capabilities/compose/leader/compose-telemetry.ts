/** Reports pods that have data in an image's VOLUME without a claim, and says how to correct a project's port. */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { portTrouble, portTroubleId } from "#telemetry/attention/port-trouble.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { composeClaimSpec, projectLabel } from "../contract/annotations.ts";
import { imageVolumesKeptCondition, startedWithoutClaims } from "../contract/image-volumes.ts";

export const composeTelemetry: TelemetryExtension = () => ({
  holdsNoData: ({ metadata: { name, labels } }) => labels?.[projectLabel] !== undefined && isBoardClaim(name),
  hasNoSize: ({ metadata, spec }) =>
    metadata.labels?.[projectLabel] !== undefined &&
    spec.resources.requests?.["storage"] === composeClaimSpec.resources.requests.storage,
  findInPod(found, pod) {
    const trouble = findDataLossRisk(pod);
    // All pods of a service share one entry.
    if (trouble !== undefined) found.add(`unkept.${trouble.namespace}.${podOwner(pod)?.name}`, trouble);
  },
  findInApplication(found, application) {
    if (application.metadata.labels?.[projectLabel] === undefined) return;
    // An Ingress need not be a part of the project.
    if (application.closedPort?.reached.source?.kind === "Ingress") return;
    // The next apply would undo a change of the project's objects.
    const advise = (ports: string) => ({
      advice: `Change the port in the container to ${ports}: with Edit on the application's page, or in its Compose file.`,
    });
    found.add(portTroubleId(application), portTrouble(application, advise));
  },
});

/** Warns about a pod with data outside any claim. The warning names no workload, because nothing has failed. */
function findDataLossRisk(pod: Pod): Trouble | undefined {
  const condition = findCondition(pod.status.conditions, imageVolumesKeptCondition);
  if (condition?.reason !== startedWithoutClaims || isPodFinished(pod)) return undefined;
  const { name, namespace = "" } = pod.metadata;
  const command = `bramble describe -n ${namespace} pod ${name}`;
  return {
    severity: "warning",
    title: `${namespace}/${name} has data that is lost when the pod is replaced`,
    advice: `See how to save it, or delete the pod if it has nothing worth keeping: ${command}`,
    command,
    namespace,
    kind: "Pod",
    name,
    since: condition.lastTransitionTime,
  };
}
