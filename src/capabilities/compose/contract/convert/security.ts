/** Users, groups, capabilities and kernel parameters. */

import { ownValue } from "#lib/own-value.ts";
import { userAnnotation } from "../annotations.ts";
import type { EngineSettings } from "../engine-settings.ts";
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
  const options = service.itemsAt("security_opt").map((option) => convertSecurityOption(option, conversion));
  return omitIfEmpty({
    ...convertUser(service, pod),
    privileged: service.get("privileged")?.asBoolean() || undefined,
    allowPrivilegeEscalation: forbidsNewPrivileges(service) && !isAdmin(service) ? false : undefined,
    readOnlyRootFilesystem: service.get("read_only")?.asBoolean() || undefined,
    capabilities: omitIfEmpty({ add: capabilities("cap_add"), drop: capabilities("cap_drop") }),
    ...Object.assign({}, ...options),
  });
}

/** The security settings that a pod's fields cannot express. */
export function readEngineSecurity(service: Value): EngineSettings {
  const names = service.itemsAt("group_add").filter((group) => findGroupId(group) === undefined);
  const invalid = names.find((group) => !/^[\w.-]+$/.test(group.text()));
  if (invalid !== undefined)
    throw invalid.error(`group_add has ${invalid.quotedText()}: write a group's name or number`);
  return {
    groups: omitIfEmpty(names.map((group) => group.text())),
    // Kubernetes refuses `allowPrivilegeEscalation: false` for such a container.
    noNewPrivileges: (forbidsNewPrivileges(service) && isAdmin(service)) || undefined,
  };
}

function isAdmin(service: Value): boolean {
  return (
    service.get("privileged")?.asBoolean() === true ||
    service.itemsAt("cap_add").some((name) => /^(CAP_)?SYS_ADMIN$/i.test(name.text()))
  );
}

function forbidsNewPrivileges(service: Value): boolean {
  return service.itemsAt("security_opt").some((option) => /^no-new-privileges([:=](true|t|1))?$/i.test(option.text()));
}

function findGroupId(group: Value): number | undefined {
  return /^\d{1,9}$/.test(group.text()) ? group.asCount() : ownValue(fixedGroups, group.text());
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

function convertSecurityOption(option: Value, conversion: Conversion): Fields {
  const [, name, value = "true"] = /^([^:=]*)(?:[:=](.*))?$/s.exec(option.text()) ?? [];
  if (name === "no-new-privileges" || (name === "label" && value === "disable")) return {};
  if (name === "seccomp" && value === "unconfined") return { seccompProfile: { type: "Unconfined" } };
  if (name === "apparmor")
    return {
      appArmorProfile: value === "unconfined" ? { type: "Unconfined" } : { type: "Localhost", localhostProfile: value },
    };
  const remedies: Readonly<Record<string, string>> = {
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
    .flatMap((group) => findGroupId(group) ?? []);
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
