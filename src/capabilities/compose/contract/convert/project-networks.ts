/** Reads the networks of a project, and which of them each pod joins. */
import type { RequestedNetwork } from "../networks.ts";
import type { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

export interface JoinedNetwork extends Omit<RequestedNetwork, "aliases"> {
  /** The network's key in the file. */
  readonly key: string;
  /** The network's declaration, or the service if there is none. */
  readonly value: Value;
}

/** Lists the networks of a service. One with `network_mode` has none, except for Docker's default bridge. */
export function readJoinedNetworks(service: Value, conversion: Conversion): JoinedNetwork[] {
  const mode = service.get("network_mode")?.text() ?? "";
  if (/^(host$|none$|service:|container:)/.test(mode)) return [];
  if (mode === "bridge" || mode === "default") {
    // Projects of one namespace share this network, unless two of their services would have one name on it.
    const isApart = Object.keys(conversion.options.names ?? {}).length > 0;
    const name = isApart ? `${conversion.project.name}_bridge` : "bridge";
    return [{ key: "bridge", name, scope: "project", value: service }];
  }
  // Any other mode is the name of an existing network.
  if (mode !== "") return [{ key: mode, name: mode, scope: "external", value: service }];
  const keys =
    service
      .get("networks")
      ?.entries()
      .map(([key]) => key) ?? [];
  const networks = (keys.length > 0 ? keys : ["default"]).map((key) => readNetwork(key, service, conversion));
  return [...new Map(networks.map((network) => [network.name, network])).values()];
}

function readNetwork(key: string, service: Value, { project }: Conversion): JoinedNetwork {
  const declared = project.model.get("networks", key);
  const value = declared ?? service;
  const external = declared?.get("external");
  const written = (external?.isMap ? external.get("name") : undefined) ?? declared?.get("name");
  const name = written?.text() || undefined;
  const internal = declared?.get("internal")?.asBoolean() || undefined;
  if ((name ?? key).length > 128)
    throw value.error("the name of this network has more than 128 characters: shorten it");
  if (external !== undefined && (external.isMap || external.asBoolean()))
    return { key, value, name: name ?? key, scope: "external" };
  return {
    key,
    value,
    internal,
    name: name ?? `${project.name}_${key}`,
    scope: name === undefined ? "project" : "named",
  };
}

export function shareNetwork(one: readonly JoinedNetwork[], other: readonly JoinedNetwork[]): boolean {
  return one.some(({ name }) => other.some((network) => network.name === name));
}

export function isOnlyInternal(networks: readonly JoinedNetwork[]): boolean {
  return networks.length > 0 && networks.every(({ internal }) => internal);
}

/** Warns of the settings of joined networks that have no effect. Docker Compose ignores the other networks, too. */
export function warnOfNetworkSettings(pods: readonly DraftPod[], conversion: Conversion): void {
  const joined = new Set(pods.flatMap(({ main }) => [...(main.get("networks")?.map().keys() ?? [])]));
  for (const [key, network] of conversion.project.model.get("networks")?.entries() ?? []) {
    if (!joined.has(key)) {
      network.toPlainData();
      continue;
    }
    // Containers cannot observe these keys.
    for (const each of ["attachable", "labels"]) network.get(each)?.toPlainData();
    network.get("driver_opts", "com.docker.network.bridge.name");
    const driver = network.get("driver");
    if (driver !== undefined && !/^(bridge|overlay|macvlan|ipvlan)$/.test(driver.text()))
      conversion.note(
        driver,
        `the driver ${driver.text()} has no effect: use network_mode: host, or give published ports an address of the LAN`,
      );
    const ipv4 = network.get("enable_ipv4");
    if (ipv4?.asBoolean() === false)
      conversion.note(ipv4, "enable_ipv4 has no effect, because pods always have IPv4: remove it");
    const ipv6 = network.get("enable_ipv6");
    if (ipv6?.asBoolean())
      conversion.note(ipv6, "enable_ipv6 has no effect, because pods have only IPv4: use network_mode: host for IPv6");
  }
}
