/** Converts the names and networks of Compose services to Services and NetworkPolicies. */

import { aliasesAnnotation, appNameLabel } from "../annotations.ts";
import type { Value } from "../value.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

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
    if (driver !== undefined && !/^(bridge|overlay|macvlan|ipvlan)$/.test(driver.text()))
      conversion.note(
        driver,
        `the driver ${driver.text()} has no effect: use network_mode: host, or give published ports an address of the LAN`,
      );
  }
}
