/** Converts the keys of a service that only the container engine can apply: `ulimits`, `pids_limit` and others. */
import {
  deviceRulePattern,
  type EngineSettings,
  engineSettingsAnnotation,
  engineSettingsSchema,
  listPrivilegedSettings,
  privilegePath,
  ulimitNames,
} from "../engine-settings.ts";
import { parseByteSize } from "../units.ts";
import type { Value } from "../value.ts";
import { type Conversion, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { readEngineSecurity } from "./security.ts";

const dockerCpuShares = 1_024;

export function addEngineSettings(service: Value, pod: DraftPod, conversion: Conversion): void {
  const pids = [service.get("deploy", "resources", "limits", "pids"), service.get("pids_limit")].find(Boolean);
  const settings = omitIfEmpty<EngineSettings>({
    ulimits: omitIfEmpty(service.get("ulimits")?.entries().map(readUlimit)),
    pidsMax: pids === undefined || pids.asNumber() <= 0 ? undefined : pids.asCount(),
    cpuset: readSetting("cpuset", service.get("cpuset"), "numbers of CPUs, such as 0-2,4"),
    logBytesMax: readLogLimit(service.get("logging"), conversion),
    unsetVariables: omitIfEmpty(listUnsetVariables(service)),
    ...readEngineSecurity(service),
    deviceRules: omitIfEmpty(service.itemsAt("device_cgroup_rules").map(readDeviceRule)),
    memoryAndSwapBytes: readSwapLimit(service),
    cpuShares: readCpuShares(service, conversion),
    oomScoreAdjust: readSetting("oomScoreAdjust", service.get("oom_score_adj"), "a number from -1000 to 1000"),
    hostNamespaces: omitIfEmpty((["uts", "cgroup"] as const).filter((key) => service.get(key)?.text() === "host")),
    runtime: readRuntime(service.get("runtime")),
  });
  if (settings === undefined) return;
  const annotation = engineSettingsAnnotation(toKubernetesName(service.key));
  pod.annotations.set(annotation.key, annotation.text(settings));
  if (listPrivilegedSettings(settings).length > 0)
    pod.addVolume("privileged-settings", { hostPath: { path: privilegePath } });
}

/** Parses a key's text or number with the schema that boards use. `expected` describes a valid value. */
function readSetting<Name extends keyof EngineSettings>(name: Name, value: Value | undefined, expected: string) {
  if (!value?.text()) return undefined;
  const readings = [value.text(), Number(value.text())].map((each) => engineSettingsSchema.safeParse({ [name]: each }));
  const settings = readings.find(({ success }) => success)?.data;
  if (settings === undefined) throw value.error(`${value.key} is ${value.quotedText()}: write ${expected}`);
  return settings[name];
}

/** A variable that has no value in the file, the shell or `.env` removes the image's variable. */
function listUnsetVariables(service: Value): string[] {
  const variables = service.get("environment")?.entries() ?? [];
  return variables.flatMap(([name, value]) =>
    value.data === null && !value.at.isSecret && /^[^=]+$/.test(name) ? name : [],
  );
}

function readUlimit([name, value]: readonly [string, Value]) {
  if (!ulimitNames.includes(name)) throw value.error(`there is no ulimit ${name}: use ${ulimitNames.join(", ")}`);
  const read = (key: string) => {
    const number = value.isMap ? value.getRequired(key) : value;
    if (!/^(-1|\d+)$/.test(number.text()))
      throw number.error(`the ulimit ${name} is ${number.quotedText()}: write a whole number, or -1 for no limit`);
    return Number.isSafeInteger(number.asNumber()) ? number.asNumber() : -1;
  };
  const soft = read("soft");
  const hard = read("hard");
  if (hard !== -1 && (soft === -1 || soft > hard))
    throw value.error(`the soft limit of ${name} is above its hard limit: lower it`);
  return { name, soft, hard };
}

function readDeviceRule(rule: Value): string {
  if (deviceRulePattern.test(rule.text())) return rule.text();
  throw rule.error(
    `${rule.quotedText()} is not a device rule: write type, numbers and permissions, as in "c 189:* rwm"`,
  );
}

/** Returns undefined if the service may not swap, which is the default of pods. */
function readSwapLimit(service: Value): number | undefined {
  const written = service.get("memswap_limit");
  if (written === undefined) return undefined;
  const memory = service.get("deploy", "resources", "limits", "memory") ?? service.get("mem_limit");
  const memoryBytes = memory === undefined ? 0 : parseByteSize(memory);
  const bytes = parseByteSize(written);
  if (bytes > 0 && (memoryBytes <= 0 || bytes < memoryBytes))
    throw written.error("memswap_limit counts memory and swap together: set a mem_limit that is not larger");
  return memoryBytes <= 0 || bytes === 0 || bytes === memoryBytes ? undefined : Math.max(-1, bytes);
}

/** Shares are relative. So if one service has `cpu_shares`, the others get Docker's default instead of a pod's minimum. */
function readCpuShares(service: Value, { project }: Conversion): number | undefined {
  const read = (each: Value) => each.get("cpu_shares")?.asCount() || undefined;
  if (project.services.every((each) => read(each) === undefined)) return undefined;
  return Math.min(262_144, Math.max(2, read(service) ?? dockerCpuShares));
}

/** Docker's default runtime counts as the default of the board's engine. */
function readRuntime(runtime: Value | undefined): string | undefined {
  return runtime?.text() === "runc"
    ? undefined
    : readSetting("runtime", runtime, "the name of a runtime of the engine");
}

/** The size of all log files together; undefined for the board's own limit. */
function readLogLimit(logging: Value | undefined, conversion: Conversion): number | undefined {
  if (logging === undefined) return undefined;
  const driver = logging.get("driver")?.text() || "json-file";
  if (driver !== "json-file" && driver !== "local") {
    logging.toPlainData();
    conversion.note(
      logging,
      `the logging driver ${logging.get("driver")?.at.written ?? driver} has no effect: boards keep the logs in files, which \`bramble logs\` reads`,
    );
    return undefined;
  }
  const size = logging.get("options", "max-size");
  const files = logging.get("options", "max-file")?.asCount() || (driver === "local" ? 5 : 1);
  const bytes = size === undefined ? 0 : parseByteSize(size);
  return bytes < 2 ? undefined : Math.min(Number.MAX_SAFE_INTEGER, bytes * files);
}
