/** Converts `ipv4_address` to a Service with fixed addresses: for the project's pods, or with macvlan for the LAN. */

import { fixedAddressesAnnotation, fixedAddressesMax } from "#api/services/fixed-addresses.ts";
import { addressAt, formatPrefix, includesAddress, parseAddress, parseNetwork } from "#lib/ipv4.ts";
import type { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { addService } from "./network.ts";

interface FixedAddress {
  readonly value: Value;
  readonly address: string;
  readonly networkName: string;
  /** The network's declaration; undefined if it has no settings. */
  readonly network: Value | undefined;
}

/** The range from which Docker takes the addresses of its bridges first, and which home networks do not use. */
const dockerRange = { base: parseAddress("172.16.0.0") ?? 0, bits: 12 };

function hasLanDriver(network: Value | undefined): boolean {
  return /^(macvlan|ipvlan)$/.test(network?.get("driver")?.text() ?? "");
}

function isExternal(network: Value | undefined): boolean {
  const external = network?.get("external");
  return external !== undefined && (external.isMap || external.asBoolean());
}

/** Whether the address may be one of the LAN. The file does not name the driver of an external network. */
function isLanAddress({ address, network }: FixedAddress): boolean {
  return hasLanDriver(network) || (isExternal(network) && !includesAddress(dockerRange, address));
}

function listJoinedNetworks({ main }: DraftPod, { project }: Conversion) {
  return (main.get("networks")?.entries() ?? []).map(([networkName, settings]) => ({
    networkName,
    settings,
    network: project.model.get("networks", networkName),
  }));
}

function listWrittenAddresses(pod: DraftPod, conversion: Conversion): FixedAddress[] {
  return listJoinedNetworks(pod, conversion).flatMap(({ networkName, settings, network }) => {
    const value = settings.get("ipv4_address");
    return value?.text() ? [{ value, address: value.text(), networkName, network }] : [];
  });
}

/** Whether machines of the LAN reach the pod at an address of its own, on every port. */
export function isOnLan(pod: DraftPod, conversion: Conversion): boolean {
  return listWrittenAddresses(pod, conversion).some(
    (fixed) => isLanAddress(fixed) && findAddressProblem(fixed, pod) === undefined,
  );
}

/** Whether the pod has an address on the LAN and no bridge network. Docker publishes no ports of such a container. */
export function isOnlyOnLan(pod: DraftPod, conversion: Conversion): boolean {
  return isOnLan(pod, conversion) && listJoinedNetworks(pod, conversion).every(({ network }) => hasLanDriver(network));
}

/** Adds a Service for each pod with fixed addresses, and warns of the uses of addresses that work only with Docker. */
export function addFixedAddresses(pods: readonly DraftPod[], conversion: Conversion): void {
  const owners = new Map<string, DraftPod>();
  for (const pod of pods) {
    const usable = listWrittenAddresses(pod, conversion).filter((fixed, index) => {
      const owner = owners.get(fixed.address);
      const problem =
        (owner && `${owner.main.key} has the same address: choose another one`) ??
        (index < fixedAddressesMax
          ? findAddressProblem(fixed, pod)
          : `a service can have ${fixedAddressesMax} addresses: remove it`);
      if (problem === undefined) owners.set(fixed.address, pod);
      else conversion.note(fixed.value, `ipv4_address has no effect, because ${problem}`);
      return problem === undefined;
    });
    if (usable.length > 0) addFixedService(pod, usable, conversion);
    warnOfMissingLanAddress(pod, conversion);
  }
  for (const pod of pods) warnOfAddressUses(pod, owners, conversion);
  readAddressSettings(conversion);
}

function findAddressProblem({ value, address, networkName, network }: FixedAddress, pod: DraftPod): string | undefined {
  if (parseAddress(address) === undefined) return `${value.quotedText()} is not an IPv4 address: correct it`;
  if (pod.isGlobal || pod.replicas > 1) return "the service has several containers: use its name, or run one replica";
  const subnets = listSubnets(network).map(({ prefix }) => prefix);
  if (subnets.length === 0 || subnets.some((prefix) => includesAddress(prefix, address))) return undefined;
  return `${address} is outside the network ${networkName}: choose an address in ${subnets.map(formatPrefix).join(" or ")}`;
}

function addFixedService(pod: DraftPod, addresses: readonly FixedAddress[], conversion: Conversion): void {
  const [lan, ...further] = addresses.filter(isLanAddress);
  // Other pods see the first address as the source of connections, and are usually neighbours on a bridge network.
  const ordered = addresses.toSorted((one, other) => Number(isLanAddress(one)) - Number(isLanAddress(other)));
  addService(
    pod,
    "-fixed",
    conversion,
    {
      clusterIP: "None",
      publishNotReadyAddresses: true,
      externalIPs: lan && [lan.address],
      // The pod's own board then answers for the address, so the pod sees its clients' addresses.
      externalTrafficPolicy: lan && "Local",
    },
    { [fixedAddressesAnnotation]: ordered.map(({ address }) => address).join(",") },
  );
  for (const { value, address } of further)
    conversion.note(
      value,
      `only the project's services reach ${address}, because a service has one address on the LAN`,
    );
  if (lan === undefined) return;
  const condition = hasLanDriver(lan.network) ? "" : `if ${lan.networkName} is your LAN, `;
  conversion.note(
    lan.value,
    `${condition}the service answers at ${lan.address}, but gets no broadcasts, and its own connections to the LAN come from its board's address: for DHCP, mDNS or SSDP, use network_mode: host`,
  );
}

function warnOfMissingLanAddress(pod: DraftPod, conversion: Conversion): void {
  for (const { networkName, settings, network } of listJoinedNetworks(pod, conversion))
    if (hasLanDriver(network) && !settings.get("ipv4_address")?.text())
      conversion.note(
        settings,
        `the service gets no address on the network ${networkName}: choose one with ipv4_address`,
      );
}

/** Warns of variables, commands and name servers with an address that has another meaning than with Docker. */
function warnOfAddressUses(pod: DraftPod, owners: ReadonlyMap<string, DraftPod>, conversion: Conversion): void {
  const gateways = listGateways(conversion);
  const subnets = listBridgeSubnets(conversion).map(({ prefix }) => formatPrefix(prefix));
  const hasExternalNetwork = listJoinedNetworks(pod, conversion).some(({ network }) => isExternal(network));
  const explain = (address: string) => {
    const owner = owners.get(address);
    if (gateways.includes(address))
      return `the gateway ${address} does not exist: for the board, define a name as host-gateway in extra_hosts`;
    if (subnets.includes(address))
      return `only services with an ipv4_address connect from ${address}: to admit the others, add the range of pods, by default 10.42.0.0/16`;
    if (owner === pod)
      return `the program cannot listen on its fixed address ${address}: if it must listen, use 0.0.0.0`;
    if (owner !== undefined && pod.isOnHostNetwork && !isOnLan(owner, conversion))
      return `a service with network_mode: host does not reach ${address}: use the name ${owner.name}`;
    if (owner === undefined && hasExternalNetwork && includesAddress(dockerRange, address))
      return `if ${address} is another project's ipv4_address, it answers only in the same namespace: use that service's name, or apply both projects with the same -n`;
    return undefined;
  };
  for (const value of pod.services.flatMap(listSettingValues))
    for (const [address] of value.text().matchAll(/(?<![\d.])(\d{1,3}\.){3}\d{1,3}(\/\d\d?)?(?!\d)/g)) {
      const text = explain(address);
      if (text !== undefined) conversion.note(value, value.at.isSecret ? text.replace(address, "(secret)") : text);
    }
}

function listSettingValues(service: Value): Value[] {
  const lists = ["command", "entrypoint", "dns"].flatMap((key) => service.get(key) ?? []);
  return [
    ...(service.get("environment")?.map().values() ?? []),
    ...lists.flatMap((list) => (list.isList ? list.items() : [])),
  ];
}

function listSubnets(network: Value | undefined) {
  return (network?.get("ipam")?.itemsAt("config") ?? []).flatMap((config) => {
    const prefix = parseNetwork(config.get("subnet")?.text() ?? "");
    return prefix === undefined ? [] : [{ prefix, gateway: config.get("gateway")?.text() || addressAt(prefix, 1) }];
  });
}

function listBridgeSubnets({ project }: Conversion) {
  const networks = project.model.get("networks")?.map().values() ?? [];
  return [...networks].filter((network) => !hasLanDriver(network)).flatMap(listSubnets);
}

/** Lists the addresses that Docker's host would have on the project's bridge networks. */
export function listGateways(conversion: Conversion): string[] {
  return listBridgeSubnets(conversion).map(({ gateway }) => gateway);
}

/**
 * Marks the remaining settings as read. `ipam` only limits the addresses that Docker would choose, and a board finds
 * the `parent` of a macvlan network by the service's address.
 */
function readAddressSettings({ project }: Conversion): void {
  for (const network of project.model.get("networks")?.map().values() ?? []) {
    network.get("ipam")?.toPlainData();
    if (hasLanDriver(network)) network.get("driver_opts")?.toPlainData();
  }
}
