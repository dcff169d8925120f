/** Converts a resolved project into manifests and notes. */

import { applyOrderOf } from "#api/rules/manifests/plan-prune.ts";
import { appNameLabel, projectLabel } from "../annotations.ts";
import type { Project } from "../load/load-project.ts";
import type { Note, Place } from "../notes.ts";
import type { SharedVolume } from "../separate-project.ts";
import { convertBalenaSettings } from "./balena.ts";
import { convertContainer } from "./container.ts";
import { Conversion, type ConvertedObject, type ConvertOptions, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import { type DraftPod, groupServicesIntoPods } from "./draft-pod.ts";
import { addFixedAddresses } from "./fixed-addresses.ts";
import { listPortsOfName, publishOnFleetNetwork, refuseOtherNetworks } from "./fleet-network.ts";
import { refuseDividedVolumes } from "./mounts.ts";
import { addDnsNames, addSiblingNames } from "./network.ts";
import { addNetworkPolicies } from "./network-policies.ts";
import { placementFields, placePods } from "./placement.ts";
import { warnOfNetworkSettings } from "./project-networks.ts";
import { publishPorts, readPorts } from "./published-ports.ts";
import { readSteeringLabels } from "./steering-labels.ts";
import { expandSwarmTemplates } from "./swarm-templates.ts";
import { addIngresses, isRedundantTraefik } from "./traefik.ts";
import { warnOfUnreadKeys } from "./without-effect.ts";
import { addWorkloads, type PodFields } from "./workload.ts";

export interface Converted {
  readonly namespace: string;
  /** The value of `projectLabel` on the project's objects. */
  readonly key: string;
  /** The value of `fileAnnotation`. */
  readonly file: string | undefined;
  /** The file and line where the project begins. */
  readonly at: Place;
  /** The volumes that other projects may use, by the names of their claims. */
  readonly shared: ReadonlyMap<string, SharedVolume>;
  /** The main service of each pod, in all profiles, without a prefix. */
  readonly services: readonly string[];
  /** The names of the services whose profiles are not active. */
  readonly inactive: readonly string[];
  /** The generated objects, in dependency order. The Project lists no service until `sealProject`. */
  readonly objects: readonly ConvertedObject[];
  readonly notes: readonly Note[];
  /** The label selector for pruning objects that are not in `objects`. It excludes services of inactive profiles. */
  readonly selector: string;
}

/** Converts a project to manifests, or throws `ComposeError`. Call it once per project: it marks keys as read. */
export function convertProject(project: Project, options: ConvertOptions): Converted {
  const conversion = new Conversion(project, options);
  const { namespace, projectKey } = conversion;
  if (options.namespace === undefined)
    conversion.add(
      { apiVersion: "v1", kind: "Namespace", name: namespace, origin: "the project", at: project.model.at },
      {},
    );
  const pods = groupServicesIntoPods(servicesWithoutTraefik(conversion), conversion);
  for (const pod of pods)
    for (const service of pod.services) {
      expandSwarmTemplates(service, pod, conversion);
      convertBalenaSettings(service, conversion);
    }
  const hasHostNetwork = pods.some((pod) => pod.isOnHostNetwork && !pod.isGlobal);
  const drafts = pods.map((pod) => {
    if (!pod.isOnFleetNetwork) addDnsNames(pod, conversion);
    else refuseOtherNetworks(pod);
    const ports = readPorts(pod, conversion);
    addSiblingNames(pod, pods, listPortsOfName(ports, pod), conversion);
    pod.meetsAtLocalhost =
      hasHostNetwork && !pod.isGlobal && (pod.isOnHostNetwork || (ports.length > 0 && pod.replicas <= 1));
    pod.hasPublishedPorts = ports.length > 0;
    pod.namesBoardsOwn = ports.some(({ address }) => address !== undefined);
    return { pod, ports, containers: pod.services.map((service) => convertContainer(service, pod, conversion)) };
  });
  refuseDividedVolumes(pods);
  addNetworkPolicies(drafts, conversion);
  const placements = placePods(pods, conversion);
  const fieldsByPod = new Map<DraftPod, PodFields>();
  for (const {
    pod,
    ports,
    containers: [main, ...others],
  } of drafts) {
    const placement = placements.get(pod) ?? { rules: [], isFixed: false };
    const containerPorts = pod.isOnFleetNetwork
      ? publishOnFleetNetwork(ports, pod, conversion)
      : publishPorts(ports, placement.isFixed, pod, conversion);
    const containers = [{ ...main, ports: omitIfEmpty(containerPorts) }, ...others];
    fieldsByPod.set(pod, { containers, placement: placementFields(pod, placement, conversion) });
  }
  addFixedAddresses(pods, conversion);
  addIngresses(pods, conversion);
  refuseDuplicateNames(pods);
  addWorkloads(fieldsByPod, conversion);
  const annotations = readSteeringLabels(pods, conversion);
  const whole = { name: projectKey, origin: "the project", at: project.model.at, annotations };
  conversion.add({ apiVersion: "bramble.io/v1", kind: "Project", ...whole }, {});
  warnOfNetworkSettings(pods, conversion);
  warnOfUnreadKeys(conversion);
  const inactive = project.inactive
    .map((key) => conversion.nameService(key))
    .filter((name) => !pods.some((pod) => pod.name === name));
  return {
    namespace,
    key: projectKey,
    file: options.file,
    at: project.model.at,
    shared: conversion.shared,
    services: [...new Set([...pods.map(({ mainName }) => mainName), ...project.inactive.map(toKubernetesName)])],
    inactive,
    objects: conversion.objects().toSorted((one, other) => applyOrderOf(one.object) - applyOrderOf(other.object)),
    notes: project.notes.sorted(),
    selector: `${projectLabel}=${projectKey}${inactive.length > 0 ? `,${appNameLabel} notin (${inactive.join(",")})` : ""}`,
  };
}

function servicesWithoutTraefik(conversion: Conversion) {
  const { services } = conversion.project;
  return services.filter((service) => {
    if (!isRedundantTraefik(service, services)) return true;
    service.toPlainData();
    conversion.note(
      service,
      `the service ${service.key} is left out, because the boards' own proxy serves the hosts of Traefik's labels, without Traefik's own files and certificates: remove it`,
    );
    return false;
  });
}

/** Refuses duplicate container names in a pod. Duplicate pod names were already refused with their Services. */
function refuseDuplicateNames(pods: readonly DraftPod[]): void {
  for (const { services } of pods)
    for (const [name, [first, second]] of Map.groupBy(services, ({ key }) => toKubernetesName(key)))
      if (second !== undefined)
        throw second.error(`${second.key} and ${first?.key} would both be the container ${name}: rename one`);
}
