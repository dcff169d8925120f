/** Reads fields of a pod for its containers: variables with `fieldRef`, and files of downwardAPI volumes. */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { parseQuantity } from "#api/meta/quantity.ts";
import { ownValue } from "#lib/own-value.ts";

export interface PodPlace {
  readonly hostAddress: string | undefined;
  readonly podAddress: string | undefined;
  /** The address at which pods reach the API server. The default comes from `defaultServiceRange`. */
  readonly apiAddress?: string | undefined;
  /** The board's resources, for containers without limits. */
  readonly allocatable: Readonly<Record<string, string>>;
}

/** The value of `fieldPath` (`metadata.labels['app']`, `status.podIP`); undefined if there is no such field. */
export function resolveFieldRef(pod: Pod, place: PodPlace, fieldPath: string): string | undefined {
  const { metadata, spec } = pod;
  const subscript = /^metadata\.(labels|annotations)\['([^']+)'\]$/.exec(fieldPath);
  if (subscript !== null) {
    const map = subscript[1] === "labels" ? metadata.labels : metadata.annotations;
    return ownValue(map, subscript[2] ?? "") ?? "";
  }
  switch (fieldPath) {
    case "metadata.name":
      return metadata.name;
    case "metadata.namespace":
      return metadata.namespace;
    case "metadata.uid":
      return metadata.uid;
    case "metadata.labels":
      return formatKeyValueLines(metadata.labels);
    case "metadata.annotations":
      return formatKeyValueLines(metadata.annotations);
    case "spec.nodeName":
      return spec.nodeName;
    case "spec.serviceAccountName":
      return spec.serviceAccountName ?? "default";
    case "status.hostIP":
    case "status.hostIPs":
      return place.hostAddress ?? "";
    case "status.podIP":
    case "status.podIPs":
      return place.podAddress ?? "";
    default:
      return undefined;
  }
}

function formatKeyValueLines(map: Readonly<Record<string, string>> | undefined): string {
  return Object.entries(map ?? {})
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
    .join("\n");
}

/**
 * The amount of `resource` (`limits.memory`, `requests.cpu`) in units of `divisor`, rounded up. Without that limit it
 * is the board's amount, and without that request 0. Undefined if there is no such resource.
 */
export function resourceValue(
  container: Container,
  place: PodPlace,
  resource: string,
  divisor: string,
): string | undefined {
  const match = /^(limits|requests)\.(.+)$/.exec(resource);
  if (match === null) return undefined;
  const name = match[2] ?? "";
  const { limits, requests } = container.resources;
  const told =
    match[1] === "limits" ? (ownValue(limits, name) ?? ownValue(place.allocatable, name)) : ownValue(requests, name);
  const amount = parseQuantity(told ?? "0");
  if (amount === undefined) return undefined;
  const unit = parseQuantity(divisor)?.nano ?? 0n;
  const nano = unit > 0n ? unit : 1_000_000_000n;
  return `${(amount.nano + nano - 1n) / nano}`;
}
