/** Converts a service's host name, resolver settings and `extra_hosts` to the fields of its pod. */

import { dnsLabel, dnsSubdomain } from "../../../../api/validation/names.ts";
import { type Conversion, type Fields, omitIfEmpty } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

const isAddress = (text: string) => /^(\d{1,3}\.){3}\d{1,3}$|^[\da-f]*:[\da-f:.]+$/i.test(text);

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
