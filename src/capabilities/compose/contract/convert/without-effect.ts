/** Reports every key that the conversion has not read, with advice on what to do instead. */
import { nearestWord } from "#lib/nearest-word.ts";
import type { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";

/** The supported keys of a service. Used to suggest a correction for an unknown key. */
const supportedKeys =
  `annotations build cap_add cap_drop command configs container_name cpus depends_on deploy devices dns
dns_opt dns_search domainname entrypoint env_file environment expose extends extra_hosts group_add healthcheck hostname image init ipc
label_file labels links mem_limit mem_reservation network_mode networks pid platform ports post_start pre_stop privileged
profiles pull_policy read_only restart scale secrets security_opt shm_size stdin_open stop_grace_period stop_signal sysctls
tmpfs tty user volumes volumes_from working_dir cgroup cpu_period cpu_quota cpu_shares cpuset device_cgroup_rules logging
memswap_limit oom_score_adj pids_limit runtime ulimits uts`.split(/\s+/);

/** Unsupported service keys, with advice. Together with `supportedKeys`, these are all keys of the specification. */
const remedies: readonly (readonly [string, string])[] = [
  ["logging", "boards apply only max-size and max-file, so remove it"],
  ["cpu_rt_period cpu_rt_runtime", "allow real-time priorities with the ulimit rtprio and the capability SYS_NICE"],
  ["mem_swappiness oom_kill_disable", "Docker ignores it too with cgroup v2; use memswap_limit or oom_score_adj"],
  ["gpus deploy.resources.reservations.devices", "list the GPU under devices, as /dev/dri"],
  [
    "mac_address networks.mac_address",
    "a pod's hardware address follows from its IP address, and the LAN sees only the board's; if a licence or a router needs a fixed one, use network_mode: host",
  ],
  ["networks.ipv6_address", "pods have only IPv4; use ipv4_address, or network_mode: host"],
  [
    "networks.priority networks.gw_priority networks.interface_name",
    "a pod has the one interface eth0 for all its networks, so remove it",
  ],
  ["networks", "pods get their addresses from their boards, so use the service's name"],
  [
    "external_links",
    "join a network of that container, on which its name resolves, and give it any other name under aliases there",
  ],
  ["develop", "apply the file again after a change"],
  ["pre_start", "make it a service, and depend on that with service_completed_successfully"],
  ["post_start.privileged pre_stop.privileged", "a hook has its container's privileges; give the service cap_add"],
  ["secrets configs", "the file keeps its own owner and mode, as with Docker Compose; use chown and chmod"],
  [
    "deploy.update_config deploy.rollback_config",
    "to watch each stage of an update, give the service the label bramble.io/rollout-policy: gradual; `failure_action: rollback` undoes a failed one",
  ],
  ["deploy.restart_policy", "boards wait from 10 s to 5 min between restarts; remove the key"],
  ["build", "build the image with `docker build`, load it with `bramble image load`, and keep only the key image"],
  ["use_api_socket", "mount /var/run/docker.sock if the service must control its board's engine"],
  [
    "volumes.bind.recursive",
    "mounts below the path appear too, and are writable; mount only the folders that it needs",
  ],
  ["models provider", "run it as a service with an image"],
  [
    "blkio_config cgroup_parent credential_spec pull_refresh_after storage_opt userns_mode",
    "pods have no such setting, so remove it",
  ],
];

/** Keys that do not change a container with Docker on Linux either. */
const needlessKeys = ["profiles", "attach", "cpu_count", "cpu_percent", "isolation"];

const outerRemedies = new Map([
  ["networks", "the boards set up the network of all pods, so remove it"],
  ["version", "Docker Compose ignores it too, so remove it"],
]);

const templateRemedy =
  "the file's templates stay text. Put them into variables of the service, and let it fill those into the file when it starts";

export function warnOfUnreadKeys(conversion: Conversion): void {
  const { model, services } = conversion.project;
  const known = [...supportedKeys, ...needlessKeys, ...remedies.flatMap(([paths]) => paths.split(" "))].filter(
    (path) => !path.includes("."),
  );
  for (const service of services) {
    for (const key of needlessKeys) service.get(key);
    // Pods use the board's users anyway.
    if (service.map().get("userns_mode")?.data === "host") service.get("userns_mode");
    for (const { path, value } of service.unreadKeys()) {
      if (!path.includes(".") && !known.includes(path)) throw unknownKeyError(value, nearestWord(path, known));
      const general = path.replace(/^networks\.[^.]+/, "networks");
      const found = remedies.find(([paths]) =>
        paths.split(" ").some((each) => general === each || general.startsWith(`${each}.`)),
      );
      conversion.note(value, `${path} has no effect: ${found?.[1] ?? "check its spelling, or remove it"}`);
    }
    service.toPlainData();
  }
  model.get("name");
  for (const { path, value } of model.unreadKeys()) {
    const [section = "", , key] = path.split(".");
    // A service cannot observe unused declarations, or their labels and names.
    const isDeclaration = ["services", "volumes", "secrets", "configs"].includes(section);
    if (isDeclaration && [undefined, "labels", "name"].includes(key)) continue;
    const remedy = key === "template_driver" ? templateRemedy : outerRemedies.get(section);
    conversion.note(value, `${path} has no effect: ${remedy ?? "remove it"}`);
  }
}

function unknownKeyError(value: Value, nearest: string | undefined) {
  const remedy =
    nearest === undefined ? `check the indentation, or call it x-${value.key}` : `did you mean ${nearest}?`;
  return value.error(`${value.key} is not a key of a service: ${remedy}`);
}
