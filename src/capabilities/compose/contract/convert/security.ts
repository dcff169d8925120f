/** Users, groups, capabilities and kernel parameters. */

import { ownValue } from "../../../../lib/own-value.ts";
import { userAnnotation } from "../annotations.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

/** Group IDs that are the same on every Debian system, and therefore on every board. */
const fixedGroups: Readonly<Record<string, number>> = {
  root: 0,
  tty: 5,
  disk: 6,
  lp: 7,
  dialout: 20,
  cdrom: 24,
  audio: 29,
  "www-data": 33,
  video: 44,
  plugdev: 46,
  users: 100,
};

export function containerSecurityContext(service: Value, pod: DraftPod, conversion: Conversion): Fields | undefined {
  const capabilities = (key: string) =>
    omitIfEmpty(service.itemsAt(key).map((name) => name.text().toUpperCase().replace(/^CAP_/, "")));
  const privileged = service.get("privileged")?.asBoolean() || undefined;
  const add = capabilities("cap_add");
  const isAdmin = privileged === true || add?.includes("SYS_ADMIN") === true;
  const options = service.itemsAt("security_opt").map((option) => convertSecurityOption(option, isAdmin, conversion));
  return omitIfEmpty({
    ...convertUser(service, pod),
    privileged,
    readOnlyRootFilesystem: service.get("read_only")?.asBoolean() || undefined,
    capabilities: omitIfEmpty({ add, drop: capabilities("cap_drop") }),
    ...Object.assign({}, ...options),
  });
}

function convertUser(service: Value, pod: DraftPod): Fields {
  const user = service.get("user");
  if (user === undefined || /^:?$/.test(user.text())) return {};
  const [, uid, gid] = /^(\d{1,9})(?::(\d{1,9})?)?$/.exec(user.text().replaceAll(/(?<=^|:)root(?=:|$)/g, "0")) ?? [];
  if (uid !== undefined) return { runAsUser: Number(uid), runAsGroup: gid && Number(gid) };
  if (!/^[\w.-]*(:[\w.-]*)?$/.test(user.text()))
    throw user.error(`user is ${user.quotedText()}: write USER or USER:GROUP`);
  pod.annotations.set(userAnnotation(toKubernetesName(service.key)), user.text());
  return {};
}

function convertSecurityOption(option: Value, isAdmin: boolean, conversion: Conversion): Fields {
  const [, name, value = "true"] = /^([^:=]*)(?:[:=](.*))?$/s.exec(option.text()) ?? [];
  if (name === "no-new-privileges" && value !== "true") return {};
  if (name === "no-new-privileges" && !isAdmin) return { allowPrivilegeEscalation: false };
  if (name === "seccomp" && value === "unconfined") return { seccompProfile: { type: "Unconfined" } };
  if (name === "apparmor")
    return {
      appArmorProfile: value === "unconfined" ? { type: "Unconfined" } : { type: "Localhost", localhostProfile: value },
    };
  const remedies: Readonly<Record<string, string>> = {
    "no-new-privileges": "Kubernetes does not combine it with privileged or SYS_ADMIN; remove one of them",
    seccomp: "put the profile into seccomp/ of the boards' data directory, and name it in the converted manifest",
    label: "boards run without SELinux, so remove it",
  };
  conversion.note(
    option,
    `security_opt ${option.text()} has no effect: ${ownValue(remedies, name ?? "") ?? "remove it"}`,
  );
  return {};
}

export function podSecurityContext(pod: DraftPod, conversion: Conversion): Fields | undefined {
  const groups = pod.services
    .flatMap((service) => service.itemsAt("group_add"))
    .flatMap((group) => {
      const id = /^\d{1,9}$/.test(group.text()) ? group.asCount() : ownValue(fixedGroups, group.text());
      if (id === undefined)
        conversion.note(
          group,
          `the group ${group.quotedText()} is left out: write its number. The groups of devices are added anyway`,
        );
      return id ?? [];
    });
  const sysctls = new Map(pod.services.flatMap((service) => service.get("sysctls")?.entries() ?? []));
  return omitIfEmpty({
    supplementalGroups: omitIfEmpty([...new Set(groups)]),
    sysctls: omitIfEmpty(
      [...sysctls].flatMap(([name, value]) => {
        const isOwn =
          /^(kernel\.(shm|msg|sem$)|fs\.mqueue\.)/.test(name) || (name.startsWith("net.") && !pod.isOnHostNetwork);
        if (isOwn) return { name, value: value.text() };
        conversion.note(
          value,
          `the sysctl ${name} has no effect, because it belongs to the whole board: set it in /etc/sysctl.d`,
        );
        return [];
      }),
    ),
  });
}
