/** Tells which pod of a replicated service must end in its board's turn, after that service has become global. Pure. */

import { hostPortsOf } from "#api/kinds/host-ports.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isRetired } from "#api/rules/manifests/plan-prune.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { deviceResourceName } from "#capabilities/devices/contract/device-names.ts";

/** Returns the `namespace/name` of the pod's Deployment if that is retired, and the pod has a port, path or device of its board. */
export function findServiceToGiveWayTo(
  pod: Pod,
  deployments: { get(key: string): ApiObject | undefined },
): string | undefined {
  const owner = podOwner(pod);
  if (owner?.resource !== "deployments") return undefined;
  const key = `${pod.metadata.namespace}/${owner.name}`;
  const deployment = deployments.get(key);
  return deployment !== undefined && isRetired(deployment) && occupiesBoard(pod) ? key : undefined;
}

function occupiesBoard({ spec }: Pod): boolean {
  const paths = new Set(spec.volumes?.flatMap(({ name, hostPath }) => (hostPath === undefined ? [] : name)));
  const usesPathOrDevice = spec.containers.some(
    ({ volumeMounts = [], resources }) =>
      volumeMounts.some(({ name, readOnly }) => paths.has(name) && readOnly !== true) ||
      Object.keys(resources?.limits ?? {}).some((name) => name.startsWith(deviceResourceName(""))),
  );
  return usesPathOrDevice || spec.hostNetwork === true || hostPortsOf({ spec }).length > 0;
}
