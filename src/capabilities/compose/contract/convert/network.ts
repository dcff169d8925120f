/** Converts the host names and published ports of Compose services to Services and host ports. */

import { dnsLabel, dnsSubdomain } from "../../../../api/validation/names.ts";
import { aliasesAnnotation, appNameLabel } from "../annotations.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

export interface Port {
  readonly value: Value;
  readonly target: number;
  /** The published port number, or undefined to use any free port. */
  readonly published: number | undefined;
  readonly protocol: "UDP" | "SCTP" | undefined;
  /** The host address to listen on, or undefined for all addresses. */
  readonly address: string | undefined;
  readonly isHostMode: boolean;
}

const isAddress = (text: string) => /^(\d{1,3}\.){3}\d{1,3}$|^[\da-f]*:[\da-f:.]+$/i.test(text);

export function readPorts(pod: DraftPod, conversion: Conversion): Port[] {
  const values = pod.services.flatMap((service) => service.itemsAt("ports"));
  const ports = values.flatMap((value): Port[] => {
    const written = value.get("protocol")?.text();
    const protocol = written === "udp" ? "UDP" : written === "sctp" ? "SCTP" : undefined;
    const target = value.getRequired("target").asCount();
    const published = Number.parseInt(value.get("published")?.text() ?? "", 10) || undefined;
    const address =
      value
        .get("host_ip")
        ?.text()
        .replace(/^(0\.0\.0\.0|::)$/, "") || undefined;
    const isHostMode = value.get("mode")?.text() === "host";
    // Ignored: both keys only describe the port.
    for (const key of ["name", "app_protocol"]) value.get(key);
    if (target === 0) throw value.error("the port in the container is 0: write one from 1 to 65535");
    if (pod.isOnHostNetwork)
      conversion.note(
        value,
        "ports has no effect with network_mode: host, where the program listens directly on the board: remove it",
      );
    else if (address?.includes(":"))
      conversion.note(
        value,
        `the port at ${address} is not published, because pods have only IPv4: remove the address`,
      );
    else return [{ value, target, published, protocol, address, isHostMode }];
    return [];
  });
  return [
    ...new Map(
      ports.map((port) => [`${port.address} ${port.published ?? `to ${port.target}`} ${port.protocol}`, port]),
    ).values(),
  ];
}

/**
 * Adds Services for the ports, and returns the container's ports. If `isOnOwnBoard` is true, the ports are published
 * only on the pod's board, as with Docker, and not on all boards.
 */
export function publishPorts(
  ports: readonly Port[],
  isOnOwnBoard: boolean,
  pod: DraftPod,
  conversion: Conversion,
): Fields[] {
  const groups = Map.groupBy(ports, ({ published, address, isHostMode }) => {
    if (address !== undefined) return "host";
    if (published === undefined) return "NodePort";
    return isHostMode || pod.isGlobal || (isOnOwnBoard && pod.replicas <= 1) ? "host" : "LoadBalancer";
  });
  for (const type of ["LoadBalancer", "NodePort"] as const) {
    const group = groups.get(type);
    if (group === undefined) continue;
    const entries = group.map(({ target, published: port = target, protocol }) => ({
      name: `${(protocol ?? "tcp").toLowerCase()}-${port}`,
      port,
      targetPort: target,
      protocol,
    }));
    const isOwn = type === "LoadBalancer";
    addService(pod, isOwn ? "-ports" : "-any-ports", conversion, {
      type,
      allocateLoadBalancerNodePorts: isOwn ? false : undefined,
      // Docker also forwards to an unhealthy container. With several replicas, prefer the healthy ones.
      publishNotReadyAddresses: pod.replicas <= 1 || undefined,
      ports: entries,
    });
  }
  for (const { value, published, protocol, address } of ports) {
    if (published === 22 && protocol === undefined && address === undefined)
      conversion.note(value, "port 22 is reserved for the boards' SSH server: publish another one, such as 2222");
    if (address !== undefined && address !== "127.0.0.1" && conversion.options.board === undefined)
      conversion.note(
        value,
        `the port is published only if the pod's board has the address ${address}: choose that board with "node.hostname == BOARD" in deploy.placement.constraints, or with \`bramble apply --board\``,
      );
  }
  // A user who applies the file on a board will try localhost. Services do not work there, so add host ports.
  const local = conversion.options.isOnBoard && pod.replicas <= 1 ? (groups.get("LoadBalancer") ?? []) : [];
  return buildHostPorts(groups.get("host") ?? [], local, conversion);
}

/** Builds the `hostPort` entries, one per container port and protocol: server-side apply uses those as the key. */
function buildHostPorts(ports: readonly Port[], local: readonly Port[], conversion: Conversion): Fields[] {
  const taken = new Map<string, Fields>();
  for (const port of [...ports, ...local]) {
    const { value, target, published = target, protocol, address } = port;
    const key = `${target} ${protocol}`;
    const isLocal = local.includes(port);
    if (!taken.has(key))
      taken.set(key, { containerPort: target, hostPort: published, hostIP: isLocal ? "127.0.0.1" : address, protocol });
    else if (!isLocal)
      conversion.note(
        value,
        `port ${target} is published only once on the pod's board, by its first entry: remove this one`,
      );
  }
  return [...taken.values()];
}

export function addService(
  pod: DraftPod,
  suffix: string,
  conversion: Conversion,
  spec: Fields,
  annotations?: Fields,
): string {
  const name = `${pod.name}${suffix}`;
  const origin = `the service ${pod.main.key}`;
  conversion.add(
    { apiVersion: "v1", kind: "Service", name, origin, at: pod.main.at, app: pod.name, annotations },
    { spec: { selector: { [appNameLabel]: pod.name }, ...spec } },
  );
  return name;
}

/** Adds a headless Service for the pod's names. They resolve to the pods themselves, so every port works. */
export function addDnsNames(pod: DraftPod, conversion: Conversion): void {
  const { services, name: project } = conversion.project;
  const links = services.flatMap((service) => service.itemsAt("links")).map((link) => link.text().split(":"));
  const names = pod.services.flatMap((service) => {
    service.get("expose");
    const networks = service.get("networks")?.entries() ?? [];
    return [
      service.key,
      ...["container_name", "hostname"].flatMap((key) => service.get(key)?.text() ?? []),
      ...networks.flatMap(([, network]) => network.itemsAt("aliases").map((alias) => alias.text())),
      ...links.flatMap(([name, alias]) => (name === service.key && alias) || []),
      // Docker's default container names. Added only if an environment variable uses them, to keep manifests short.
      ...[`${project}-${service.key}-1`, `${project}_${service.key}_1`].filter((name) =>
        appearsInEnvironment(name, services),
      ),
    ];
  });
  const aliases = [...new Set(names.map((name) => name.toLowerCase()))].filter(
    (name) => name !== pod.name && /^[\w.-]+$/.test(name),
  );
  addService(
    pod,
    "",
    conversion,
    { clusterIP: "None", publishNotReadyAddresses: true },
    { [aliasesAnnotation]: aliases.join(",") || undefined },
  );
  if (pod.main.get("network_mode")?.text() !== "none") return;
  conversion.add(
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      name: pod.name,
      origin: pod.main.key,
      at: pod.main.at,
      app: pod.name,
    },
    { spec: { podSelector: { matchLabels: { [appNameLabel]: pod.name } }, policyTypes: ["Ingress", "Egress"] } },
  );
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

export function buildNetworkFields(pod: DraftPod, conversion: Conversion): Fields {
  const { main } = pod;
  const mode = main.get("network_mode");
  if (mode !== undefined && !/^(|host|none|bridge|default)$/.test(mode.text()))
    conversion.note(mode, `network_mode ${mode.text()} has no effect, because all pods share one network: remove it`);
  const servers = main.itemsAt("dns").filter((server) => isAddress(server.text()));
  const isAlone = conversion.project.services.length === pod.services.length || pod.isOnHostNetwork;
  const nameservers = isAlone ? omitIfEmpty(servers.slice(0, 3).map((server) => server.text())) : undefined;
  for (const server of main.itemsAt("dns"))
    if (!nameservers?.includes(server.text()))
      conversion.note(
        server,
        `dns ${server.text()} has no effect, because the board's name server must find the other services: it asks the servers in the board's /etc/resolv.conf`,
      );
  const options = main.itemsAt("dns_opt").map((option) => option.text().split(":"));
  return {
    hostNetwork: pod.isOnHostNetwork || undefined,
    hostname: convertHostname(pod, conversion),
    dnsPolicy: nameservers ? "None" : pod.isOnHostNetwork ? "ClusterFirstWithHostNet" : undefined,
    dnsConfig: omitIfEmpty({
      nameservers,
      searches: omitIfEmpty(
        main
          .itemsAt("dns_search")
          .map((domain) => domain.text())
          .filter((domain) => domain !== "."),
      ),
      options: omitIfEmpty(options.map(([name, value]) => ({ name, value }))),
    }),
    hostAliases: omitIfEmpty(convertExtraHosts(pod, conversion)),
  };
}

function convertHostname(pod: DraftPod, conversion: Conversion): string | undefined {
  const written = pod.main.get("hostname");
  if (!written?.text()) return undefined;
  const [first = ""] = written.text().toLowerCase().replaceAll("_", "-").split(".");
  const hostname = dnsLabel(first) === undefined && !pod.isOnHostNetwork ? first : undefined;
  if (hostname !== written.text().toLowerCase())
    conversion.note(
      written,
      `the container's own host name is ${hostname ?? (pod.isOnHostNetwork ? "its board's" : "its pod's")}: if the program needs ${written.text()}, set that name in the program's own settings`,
    );
  return hostname;
}

function convertExtraHosts(pod: DraftPod, conversion: Conversion): Fields[] {
  const hosts = pod.services
    .flatMap((service) => service.itemsAt("extra_hosts"))
    .flatMap((host) => {
      const [name = "", ip = ""] = host.text().toLowerCase().split("=");
      if (dnsSubdomain(name) !== undefined) {
        conversion.note(host, `${name} is not defined: use only letters, digits, dots and - in the name`);
        return [];
      }
      if (ip === "host-gateway" && pod.isOnHostNetwork) return { name, ip: "127.0.0.1" };
      if (isAddress(ip)) return { name, ip };
      conversion.note(
        host,
        `${name} is not defined, because ${ip} is not a fixed address: use a board's name, which every pod can resolve`,
      );
      return [];
    });
  return [...Map.groupBy(hosts, ({ ip }) => ip)].map(([ip, same]) => ({ ip, hostnames: same.map(({ name }) => name) }));
}

/** Warns of network settings that have no effect, because all pods share one network. */
export function warnOfNetworkSettings(conversion: Conversion): void {
  const { model, services } = conversion.project;
  const joined = services
    .map((service) => [...(service.get("networks")?.map().keys() ?? [])])
    .filter((names) => names.length > 0);
  const isDivided = joined.some((one) => joined.some((other) => !one.some((name) => other.includes(name))));
  const networks = model.get("networks");
  if (networks !== undefined && isDivided)
    conversion.note(
      networks,
      "networks do not separate the services, which all reach one another: restrict that with a NetworkPolicy",
    );
  for (const [name, network] of networks?.entries() ?? []) {
    const [external, driver, internal] = ["external", "driver", "internal", "name", "attachable"].map((key) =>
      network.get(key),
    );
    if (external !== undefined && (external.isMap ? external.toPlainData() : external.asBoolean()))
      conversion.note(
        external,
        `the external network ${name} is not needed: other projects reach these services as SERVICE.${conversion.namespace}`,
      );
    if (internal?.asBoolean())
      conversion.note(
        internal,
        `the network ${name} is not internal: block its services' access to the internet with a NetworkPolicy`,
      );
    if (driver !== undefined && !/^(bridge|overlay)$/.test(driver.text()))
      conversion.note(
        driver,
        `the driver ${driver.text()} has no effect: use network_mode: host, or give published ports an address of the LAN`,
      );
  }
}
