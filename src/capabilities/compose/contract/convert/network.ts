/** Converts the names of Compose services to Services, whose addresses outlast the pods. */

import { allPortsAnnotation } from "#api/services/all-ports.ts";
import { podTargets } from "#api/services/pod-targets.ts";
import { aliasesAnnotation, appNameLabel, networkOfAnnotation, networksAnnotation } from "../annotations.ts";
import { listMemberNames, type NetworkRequest } from "../networks.ts";
import { boardJobCaller, type SiblingGroup, siblingNames } from "../siblings.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { type JoinedNetwork, readJoinedNetworks, shareNetwork } from "./project-networks.ts";
import { isOnBoardsOf, listLocalCallers } from "./siblings.ts";

/** The most replicas that get an address each. With more, the names resolve to the pods' own addresses. */
const addressesMax = 8;
/** A Service with an address must list a port. */
const placeholderPort = { name: "all", port: 1 };

export function addService(
  pod: DraftPod,
  suffix: string,
  conversion: Conversion,
  spec: Fields,
  annotations?: Fields,
): string {
  const usual = `${pod.name}${suffix}`;
  const isTaken = suffix !== "" && conversion.project.services.some(({ key }) => conversion.nameService(key) === usual);
  // The objects of a service never have two hyphens in a row, so this name is free.
  const name = isTaken ? `${pod.name}-${suffix}` : usual;
  const origin = `the service ${pod.main.key}`;
  conversion.add(
    { apiVersion: "v1", kind: "Service", name, origin, at: pod.main.at, app: pod.name, annotations },
    { spec: { selector: { [appNameLabel]: pod.name }, ...spec } },
  );
  return name;
}

export interface ServedPort {
  readonly name: string;
  readonly port: number;
  readonly targetPort: number;
}

/** Writes a Service's target ports into the template of a global service, so that each board has those of its revision. */
export function declareTargets(pod: DraftPod, service: string, ports: readonly ServedPort[]): void {
  if (!pod.isGlobal || ports.length === 0) return;
  pod.addToJsonAnnotation(
    podTargets.key,
    service,
    Object.fromEntries(ports.map(({ name, targetPort }) => [name, targetPort])),
  );
}

/**
 * Adds a headless Service for the pod's names in its namespace, and a Service with a lasting address for each replica.
 * The names on the pod's networks resolve to those addresses.
 */
export function addDnsNames(pod: DraftPod, conversion: Conversion): void {
  const networks = readJoinedNetworks(pod.main, conversion);
  const count = hasLastingAddresses(pod) && networks.length > 0 ? Math.max(pod.replicas, 1) : 0;
  const formatRequest = (replicas: readonly number[]) =>
    JSON.stringify(buildRequest(pod, networks, replicas, conversion));
  const replicas = Array.from({ length: Math.max(count, 1) }, (_, index) => index + 1);
  addService(
    pod,
    "",
    conversion,
    { clusterIP: "None", publishNotReadyAddresses: true },
    {
      [aliasesAnnotation]: listNamespaceAliases(pod, conversion).join(",") || undefined,
      [networksAnnotation]: count > 0 || pod.isOnHostNetwork ? undefined : formatRequest(replicas),
    },
  );
  for (const replica of replicas.slice(0, count))
    addService(
      pod,
      replica === 1 ? "-address" : `-address-${replica}`,
      conversion,
      { publishNotReadyAddresses: true, ports: [placeholderPort] },
      { [allPortsAnnotation]: `${replica}/${count}`, [networksAnnotation]: formatRequest([replica]) },
    );
  adviseOnNames(pod, conversion);
  if (pod.networkOf !== undefined) pod.annotations.set(networkOfAnnotation, pod.networkOf);
}

/**
 * Gives a global service a lasting address that leads each board to its own pod, and the names at which its siblings find
 * that address. `published` are the ports of the service's name, which may lead to other ports of the container.
 */
export function addSiblingNames(
  pod: DraftPod,
  pods: readonly DraftPod[],
  published: readonly ServedPort[],
  conversion: Conversion,
): void {
  const byNames = new Map<string, SiblingGroup>();
  const addCaller = (caller: string, names: string[]) => {
    const callers = byNames.get(names.join())?.callers ?? [];
    if (names.length > 0) byNames.set(names.join(), { callers: [...callers, caller], names });
  };
  for (const caller of listLocalCallers(pod, pods, conversion))
    addCaller(caller.name, listNamesFor(caller, pod, conversion));
  if (byNames.size === 0) return;
  // A job's boards are unknown here. It stays on its board if the service runs wherever the project does.
  if (pods.every((other) => !other.isGlobal || isOnBoardsOf(pod, other)))
    addCaller(
      boardJobCaller,
      toDnsNames([...listOutsideNames(pod, conversion), `${pod.name}.${conversion.namespace}`]),
    );
  const mapped = published.filter(({ port, targetPort }) => port !== targetPort);
  const name = addService(
    pod,
    "-address",
    conversion,
    { publishNotReadyAddresses: true, internalTrafficPolicy: "Local", ports: omitIfEmpty(mapped) ?? [placeholderPort] },
    { [allPortsAnnotation]: "1/1", ...siblingNames.entry([...byNames.values()]) },
  );
  declareTargets(pod, name, published);
}

/** Lists the names by which `caller` finds `target`: those on their common networks, or else in their namespace. */
function listNamesFor(caller: DraftPod, target: DraftPod, conversion: Conversion): string[] {
  const isOutside = (pod: DraftPod) => pod.isOnHostNetwork || pod.isOnFleetNetwork;
  const networks = readJoinedNetworks(target.main, conversion);
  const joined = readJoinedNetworks(caller.main, conversion);
  if ((networks.length === 0 && !isOutside(target)) || (joined.length === 0 && !isOutside(caller))) return [];
  const common = networks.filter((network) => shareNetwork(joined, [network]));
  const names = buildRequest(target, common, [1], conversion).networks.flatMap(listMemberNames);
  if (isOutside(caller) || isOutside(target)) names.push(...listOutsideNames(target, conversion));
  return names.length === 0 ? [] : toDnsNames([...names, `${target.name}.${conversion.namespace}`]);
}

function listOutsideNames(pod: DraftPod, conversion: Conversion): string[] {
  return [pod.name, ...listNamespaceAliases(pod, conversion)];
}

function adviseOnNames({ main, name, isRenamed }: DraftPod, { project, namespace }: Conversion): void {
  if (isRenamed)
    project.notes.add(
      main.at,
      `the objects of ${main.key} are called ${name}, to keep them apart from another project's in the namespace ${namespace}. On its networks, it is still ${main.key}`,
      { isAdvice: true },
    );
}

function hasLastingAddresses({ main, isGlobal, replicas }: DraftPod): boolean {
  const mode = main.get("deploy", "endpoint_mode");
  if (mode !== undefined && !/^(vip|dnsrr)$/.test(mode.text()))
    throw mode.error(`endpoint_mode is ${mode.quotedText()}: write vip or dnsrr`);
  return mode?.text() !== "dnsrr" && !isGlobal && replicas <= addressesMax;
}

function buildRequest(
  pod: DraftPod,
  networks: readonly JoinedNetwork[],
  replicas: readonly number[],
  conversion: Conversion,
): NetworkRequest {
  const containers = pod.services.flatMap(
    (service) =>
      service.get("container_name")?.text() ||
      replicas.map((replica) => `${conversion.project.name}-${service.key}-${replica}`),
  );
  const common = [
    pod.name,
    pod.mainName,
    ...containers,
    ...pod.services.flatMap((service) => listOwnNames(service, conversion)),
  ];
  return {
    networks: networks.map((network) => {
      const { key, name, scope, internal } = network;
      const aliases = pod.main.get("networks", key)?.itemsAt("aliases") ?? [];
      const links = listLinkAliases(pod, conversion, (linker) =>
        shareNetwork(readJoinedNetworks(findNetworkHolder(linker, conversion), conversion), [network]),
      );
      return {
        name,
        scope,
        internal,
        aliases: toDnsNames([...common, ...aliases.map((each) => each.text()), ...links]),
      };
    }),
    containers,
    networkOf: pod.networkOf,
    isRenamed: pod.isRenamed || undefined,
  };
}

/** Returns the service whose networks `service` uses: the one that its `network_mode` names, or itself. */
function findNetworkHolder(service: Value, { project }: Conversion): Value {
  const mode = service.get("network_mode")?.text();
  return project.services.find(({ key }) => mode === `service:${key}`) ?? service;
}

/** Lists the names in the namespace's domain, which pods outside the project's networks use. */
function listNamespaceAliases(pod: DraftPod, conversion: Conversion): string[] {
  const names = pod.services.flatMap((service) => {
    service.get("expose");
    const networks = service.get("networks")?.entries() ?? [];
    return [
      ...listOwnNames(service, conversion),
      ...networks.flatMap(([, network]) => network.itemsAt("aliases").map((alias) => alias.text())),
    ];
  });
  // The other names of a renamed service may be those of another project's service, too.
  const aliases = pod.isRenamed
    ? pod.services.flatMap((service) => service.get("container_name")?.text() ?? [])
    : [...names, ...listLinkAliases(pod, conversion, () => true)];
  return toDnsNames(aliases).filter((name) => name !== pod.name);
}

/** Lists the names that a service has on all its networks. */
function listOwnNames(service: Value, { project: { name: project, services } }: Conversion): string[] {
  return [
    service.key,
    ...["container_name", "hostname"].flatMap((key) => service.get(key)?.text() ?? []),
    // Docker's default container names. Added only if an environment variable uses them, to keep manifests short.
    ...[`${project}-${service.key}-1`, `${project}_${service.key}_1`].filter((name) =>
      appearsInEnvironment(name, services),
    ),
  ];
}

/** Lists the names that the `links` of the accepted services give to the pod. */
function listLinkAliases(pod: DraftPod, { project }: Conversion, accepts: (linker: Value) => boolean): string[] {
  return project.services.flatMap((linker) =>
    linker.itemsAt("links").flatMap((link) => {
      const [name, alias] = link.text().split(":");
      return alias && pod.services.some(({ key }) => key === name) && accepts(linker) ? alias : [];
    }),
  );
}

function toDnsNames(names: readonly string[]): string[] {
  return [...new Set(names.map((name) => name.toLowerCase()))].filter((name) => /^[\w.-]{1,253}$/.test(name));
}

function appearsInEnvironment(name: string, services: readonly Value[]): boolean {
  return services.some((service) =>
    service
      .get("environment")
      ?.map()
      .values()
      .some((value) => value.text().includes(name)),
  );
}
