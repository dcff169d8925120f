/** A service's container: image, command, variables, health check, limits and devices. */

import { base64OfText } from "#api/meta/base64.ts";
import { isAddedVariable } from "#api/rules/secret-scripts.ts";
import { configKey, envVarName } from "#api/validation/names.ts";
import {
  checkDevicePath,
  devicePathAnnotation,
  devicePrefix,
  deviceResourceName,
} from "#capabilities/devices/contract/device-names.ts";
import { baseName, resolvePath } from "../project-files.ts";
import { parseByteSize } from "../units.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, formatByteQuantity, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { addEngineSettings } from "./engine-keys.ts";
import { convertHealthCheck } from "./health-check.ts";
import { moveSecretsToEnvironment } from "./hide-secrets.ts";
import { convertHooksAndSignal } from "./hooks.ts";
import { convertImage } from "./image.ts";
import { convertMounts, listMounts } from "./mounts.ts";
import { containerSecurityContext } from "./security.ts";
import { takeTemplateVariables } from "./swarm-templates.ts";

export function convertContainer(service: Value, pod: DraftPod, conversion: Conversion): Fields {
  const ofPod = takeTemplateVariables(service, listMounts(service, conversion), conversion);
  moveSecretsToEnvironment(service);
  const container = {
    name: toKubernetesName(service.key),
    ...convertImage(service, pod, conversion),
    ...convertCommand(service, conversion),
    workingDir: service.get("working_dir")?.text() || undefined,
    ...convertEnvironment(service, ofPod, pod, conversion),
    volumeMounts: omitIfEmpty(convertMounts(service, pod, conversion)),
    readinessProbe: convertHealthCheck(service, pod),
    resources: convertResources(service, pod, conversion),
    securityContext: containerSecurityContext(service, pod, conversion),
    lifecycle: convertHooksAndSignal(service, pod),
    stdin: service.get("stdin_open")?.asBoolean() || undefined,
    tty: service.get("tty")?.asBoolean() || undefined,
  };
  addEngineSettings(service, pod, conversion);
  return container;
}

function convertCommand(service: Value, conversion: Conversion): Fields {
  const entrypoint = service.get("entrypoint");
  const command = service.get("command");
  const [program, args] = [entrypoint, command].map((words) => omitIfEmpty(words?.items().map((word) => word.text())));
  const isCleared = entrypoint !== undefined && (program ?? []).join("") === "";
  if (!isCleared) return { command: program, args };
  if (args === undefined)
    conversion.note(entrypoint, "an empty entrypoint has no effect without a command: give the command");
  return { command: args };
}

/** `ofPod` are the variables that differ among the service's pods. */
function convertEnvironment(service: Value, ofPod: readonly Fields[], pod: DraftPod, conversion: Conversion): Fields {
  const env = [...ofPod];
  const hidden = new Map<string, string>();
  for (const [name, value] of service.get("environment")?.entries() ?? []) {
    if (value.data === null) continue;
    if (name === "" || envVarName(name) !== undefined)
      conversion.note(value, `the variable ${JSON.stringify(name)} is left out: use only ASCII in its name`);
    else if (configKey(name) === undefined) hidden.set(name, value.text());
    else env.push({ name, value: value.text() });
  }
  if (hidden.size === 0) return { env: omitIfEmpty(env) };
  const owner = pod.isRenamed && service !== pod.main ? `${pod.name}-${service.key}` : service.key;
  const name = `${conversion.nameService(owner)}-environment`;
  const data = Object.fromEntries(hidden);
  const origin = `the service ${service.key}`;
  conversion.add(
    { apiVersion: "v1", kind: "Secret", name, origin, at: service.at, app: pod.name },
    { data: encodeSecretData(data) },
  );
  pod.contents.push(data);
  // These entries show viewers which variables exist. The empty value replaces one that a command has set meanwhile.
  const named = Object.keys(data)
    .filter((key) => !isAddedVariable(key))
    .map((key) => ({ name: key, value: "", valueFrom: { secretKeyRef: { name, key, optional: true } } }));
  return { env: omitIfEmpty([...env, ...named]), envFrom: [{ secretRef: { name } }] };
}

/** Encodes a Secret's `data`. With `stringData`, an apply would not remove deleted keys. */
function encodeSecretData(texts: Readonly<Record<string, string>>): Fields {
  return Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, base64OfText(text)]));
}

function convertResources(service: Value, pod: DraftPod, conversion: Conversion): Fields | undefined {
  const read = (section: string, key: string, older?: string) =>
    [service.get("deploy", "resources", section, key), older ? service.get(older) : undefined].find(Boolean);
  const bytes = (value: Value | undefined) => Math.max(0, value === undefined ? 0 : parseByteSize(value));
  const toMillicores = (value: Value | undefined) => Math.max(0, Math.ceil((value?.asNumber() ?? 0) * 1_000));
  const memoryMax = bytes(read("limits", "memory", "mem_limit"));
  const cpuMax = toMillicores(read("limits", "cpus", "cpus")) || readCpuQuota(service);
  const memory = Math.min(
    bytes(read("reservations", "memory", "mem_reservation")),
    memoryMax || Number.POSITIVE_INFINITY,
  );
  const cpu = Math.min(toMillicores(read("reservations", "cpus")), cpuMax || Number.POSITIVE_INFINITY);
  const devices = [
    ...service.itemsAt("devices").flatMap((device) => addDevice(device, pod, conversion) ?? []),
    ...readNamedDevices(service),
  ];
  return omitIfEmpty({
    limits: omitIfEmpty({
      cpu: cpuMax > 0 ? `${cpuMax}m` : undefined,
      memory: memoryMax > 0 ? formatByteQuantity(memoryMax) : undefined,
      ...Object.fromEntries(devices.map((name) => [deviceResourceName(name), 1])),
    }),
    // Without explicit requests, Kubernetes would reserve the whole limit. Compose does not do that.
    requests: omitIfEmpty({
      cpu: cpu + cpuMax > 0 ? `${cpu}m` : undefined,
      memory: memory + memoryMax > 0 ? formatByteQuantity(memory) : undefined,
    }),
  });
}

/** Converts `cpu_quota` and `cpu_period` to thousandths of a CPU; 0 is no limit. */
function readCpuQuota(service: Value): number {
  const periodUs = service.get("cpu_period")?.asCount() || 100_000;
  return Math.max(0, Math.ceil(((service.get("cpu_quota")?.asNumber() ?? 0) * 1_000) / periodUs));
}

/** Lists the fleet's Devices that labels ask for. Such a label's value is the path in the container, or empty. */
function readNamedDevices(service: Value): string[] {
  const labels = (service.get("labels")?.entries() ?? []).filter(([key]) => key.startsWith(devicePrefix));
  return labels.map(([key, path]) => {
    const fault = path.text() === "" ? undefined : checkDevicePath(path.text());
    if (fault !== undefined) throw path.error(`the path of ${key} ${fault}`);
    return key.slice(devicePrefix.length);
  });
}

/** Adds a Device object for an entry of `devices`, and returns its name. */
function addDevice(device: Value, pod: DraftPod, conversion: Conversion): string | undefined {
  const written = device.getRequired("source").text();
  const [source = "", target = ""] = [written, device.get("target")?.text() ?? written].map((path) =>
    resolvePath("/", path),
  );
  const permissions = device.get("permissions")?.text() ?? "rwm";
  const fault = checkDevicePath(source) ?? checkDevicePath(target);
  if (fault !== undefined) return void conversion.note(device, `the device ${written} is left out: its path ${fault}`);
  if (!permissions.includes("w")) conversion.note(device, `${source} can also be written: a Device has no permissions`);
  const { namespace, options } = conversion;
  const name = toKubernetesName(
    `${namespace}-${pod.name}-${source.startsWith("/dev/serial/") ? baseName(target) : source.slice(5)}`,
  );
  // A `by-id` path means the same device on every board, so the pod can follow the device.
  const isOwn = !pod.isGlobal && !source.includes("/by-id/");
  pod.namesBoardsOwn ||= isOwn;
  conversion.add(
    { apiVersion: "bramble.io/v1", kind: "Device", name, origin: `the device ${source}`, at: device.at, app: pod.name },
    { spec: { path: source, nodeName: isOwn ? options.board : undefined, shared: true, namespaces: [namespace] } },
  );
  pod.annotations.set(devicePathAnnotation(name), target);
  return name;
}
