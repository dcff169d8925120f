/** Validates the settings of `bramble run` beyond the syntax of single values. `config check` uses the same rules. */
import { quantityValue } from "#api/meta/quantity.ts";
import { defaultUpkeep, type EvictionSignal, evictionSignals } from "#api/rules/node-pressure/upkeep-settings.ts";
import { defaultPorts } from "#api/services/kept-ports.ts";
import type { SettingsFacts } from "./cli-actions.ts";
import type { RunSettings } from "./run-options.ts";
import { findPortCollision } from "./shared-options.ts";

export type SettingKey = keyof RunSettings;

export interface Objection {
  /**
   * - `fatal`: the board cannot start.
   * - `mistake`: the value cannot be what was meant, so `config check` fails. The board still starts, with a warning:
   *   it may have run with the value for long, and an upgrade must not stop a board.
   * - `warning`: the value may be meant.
   */
  readonly severity: "fatal" | "mistake" | "warning";
  /** The settings that cause the problem. */
  readonly keys: readonly SettingKey[];
  readonly message: string;
}

export interface JudgedSettings {
  readonly settings: RunSettings;
  readonly facts: SettingsFacts;
  /** The setting's name as the user wrote it: a flag, or a key of the file. */
  nameOf(key: SettingKey): string;
  sourceOf(key: SettingKey): "default" | "file" | "command";
}

export function validateSettings(judged: JudgedSettings): readonly Objection[] {
  const checks = [
    checkDataDirectory,
    checkAuditLog,
    checkProxyExceptions,
    checkProxyPassword,
    checkImageThresholds,
    checkAmounts,
    checkIngressPortsDiffer,
    checkIngressPortsAreFree,
  ];
  return checks.flatMap((check) => check(judged));
}

function settingProblem(severity: Objection["severity"], keys: readonly SettingKey[], message: string): Objection[] {
  return [{ severity, keys, message }];
}

function checkDataDirectory({ facts, sourceOf, nameOf }: JudgedSettings): Objection[] {
  const { board, dataFault, noFleet } = facts;
  if (dataFault !== undefined)
    return settingProblem("fatal", dataFault.cause === "path" ? ["dataDir"] : [], dataFault.message);
  // A file may be checked before the board joins, and a board without a fleet may run static pods.
  if (noFleet !== undefined && sourceOf("dataDir") === "file")
    return noFleet.fleetIn === undefined
      ? settingProblem("warning", ["dataDir"], noFleet.message)
      : settingProblem(
          "mistake",
          ["dataDir"],
          `${noFleet.message}. This board's fleet is in ${noFleet.fleetIn}: move that directory, or correct ${nameOf("dataDir")}`,
        );
  const collision =
    board?.isVoter === true
      ? findPortCollision(board.ports, board.hasSharedBroker, (port) => `ports.${port}`)
      : undefined;
  return collision === undefined ? [] : settingProblem("mistake", [], `in the board's identity.json, ${collision}`);
}

function checkAuditLog({ settings, facts, nameOf }: JudgedSettings): Objection[] {
  if (settings.auditLog === undefined) {
    if (settings.auditLevel === "Metadata") return [];
    const message = `${nameOf("auditLevel")} has no effect without an audit log: name a file with ${nameOf("auditLog")}`;
    return settingProblem("warning", ["auditLevel"], message);
  }
  if (facts.auditFault === undefined) return [];
  // The error is fatal only on voters, because other boards do not open the audit log.
  return settingProblem(
    facts.board?.isVoter === true ? "fatal" : "mistake",
    ["auditLog"],
    `the audit log ${settings.auditLog} cannot be written (${facts.auditFault}): name another file with ${nameOf("auditLog")}`,
  );
}

function checkProxyExceptions({ settings, nameOf }: JudgedSettings): Objection[] {
  if (settings.httpProxyExceptions === undefined || settings.httpProxy !== undefined) return [];
  const message = `${nameOf("httpProxyExceptions")} has no effect without a proxy: name one with ${nameOf("httpProxy")}`;
  return settingProblem("warning", ["httpProxyExceptions"], message);
}

function checkProxyPassword({ settings, sourceOf }: JudgedSettings): Objection[] {
  if (sourceOf("httpProxy") !== "command" || !URL.parse(settings.httpProxy ?? "")?.password) return [];
  const message =
    "every user of this board can read the password of --http-proxy in the list of processes: set httpProxy in the configuration file instead";
  return settingProblem("warning", ["httpProxy"], message);
}

function checkImageThresholds({ settings, nameOf }: JudgedSettings): Objection[] {
  const { imageGcLowThreshold: low, imageGcHighThreshold: high } = settings;
  if (low < high) return [];
  const lowName = nameOf("imageGcLowThreshold");
  const highName = nameOf("imageGcHighThreshold");
  return settingProblem(
    "fatal",
    ["imageGcLowThreshold", "imageGcHighThreshold"],
    `${lowName} ${low} is not below ${highName} ${high}: lower ${lowName}, or raise ${highName}`,
  );
}

/** A smaller amount of memory or disk space, except 0, is probably a number without its unit. */
const bytesMin = 1_000_000;
/** A smaller number of inodes or processes is probably a percentage without its `%`. */
const countMin = 100;

function checkAmounts(judged: JudgedSettings): Objection[] {
  const { settings, facts } = judged;
  const { memoryBytes, storageBytes } = settings.systemReserved;
  const usual = defaultUpkeep.systemReserved;
  const reserved = (name: string, bytes: number, total: number | undefined, example: string) =>
    checkByteAmount(judged, "systemReserved", { name, bytes, total, example: `${name}=${example}` });
  return [
    ...(memoryBytes === usual.memoryBytes ? [] : reserved("memory", memoryBytes, facts.memoryBytes, "78Mi")),
    ...(storageBytes === usual.storageBytes
      ? []
      : reserved("ephemeral-storage", storageBytes, facts.storageBytes, "512Mi")),
    ...evictionSignals.flatMap((signal) => checkEvictionThreshold(judged, signal)),
  ];
}

function checkEvictionThreshold(judged: JudgedSettings, signal: EvictionSignal): Objection[] {
  const { settings, facts, nameOf } = judged;
  const text = settings.evictionHard[signal];
  if (text.endsWith("%")) return [];
  const amount = quantityValue(text);
  const name = `${signal}<${text}`;
  if (signal === "pid.available" || signal.endsWith(".inodesFree")) {
    if (amount === 0 || amount >= countMin) return [];
    const message = `${nameOf("evictionHard")}: ${name} is a count of ${amount}: for a share, write ${signal}<${amount}%`;
    return settingProblem(/^\d+$/.test(text) ? "warning" : "mistake", ["evictionHard"], message);
  }
  // `imagefs` has no known total, because the images may be on another disk than the data.
  const total = { "memory.available": facts.memoryBytes, "nodefs.available": facts.storageBytes }[String(signal)];
  const example = `${signal}<50Mi or ${signal}<5%`;
  return checkByteAmount(judged, "evictionHard", { name, bytes: amount, total, example });
}

interface Amount {
  readonly name: string;
  readonly bytes: number;
  /** The board's total amount; undefined if unknown. */
  readonly total: number | undefined;
  readonly example: string;
}

function checkByteAmount({ nameOf }: JudgedSettings, key: SettingKey, amount: Amount): Objection[] {
  const { name, bytes, total, example } = amount;
  const mebibytes = (count: number) => `${Math.round(count / 1024 ** 2)}Mi`;
  if (bytes > 0 && bytes < bytesMin) {
    const read = `${bytes} ${bytes === 1 ? "byte" : "bytes"}`;
    const why = "a number without a unit counts bytes, and m means thousandths";
    return settingProblem(
      "mistake",
      [key],
      `${nameOf(key)}: ${name} is only ${read} (${why}): write it as in ${example}`,
    );
  }
  if (total === undefined || bytes < total) return [];
  const read = `${mebibytes(bytes)}, but this board has only ${mebibytes(total)}`;
  return settingProblem(
    "mistake",
    [key],
    `${nameOf(key)}: ${name} is ${read}, so nothing is left for pods: choose less, as in ${example}`,
  );
}

/** Returns the Ingress ports. If both are the same, port 80 serves only HTTP, and any other only HTTPS. */
export function ingressPortsOf({ ingressHttpPort: http, ingressHttpsPort: https }: RunSettings) {
  if (http !== https) return { http, https };
  return http === 80 ? { http, https: 0 } : { http: 0, https };
}

const ingressKeys = ["ingressHttpPort", "ingressHttpsPort"] as const;

function checkIngressPortsDiffer({ settings, nameOf }: JudgedSettings): Objection[] {
  const port = settings.ingressHttpPort;
  if (port === 0 || port !== settings.ingressHttpsPort) return [];
  const served = ingressPortsOf(settings).http === 0 ? "HTTPS" : "HTTP";
  return settingProblem(
    "mistake",
    ingressKeys,
    `${ingressKeys.map(nameOf).join(" and ")} are both ${port}, so Ingresses are served by ${served} only: choose two ports, or 0 for none`,
  );
}

/** TCP ports that every board may need, as `docs/requirements.md` lists them. */
const sharedRanges = [
  { from: 653, to: 656, use: "the name server's zones" },
  { from: 10_053, to: 10_056, use: "the pods' name server" },
  { from: 30_000, to: 32_767, use: "NodePorts" },
] as const;

function checkIngressPortsAreFree({ settings, facts: { board }, nameOf, sourceOf }: JudgedSettings): Objection[] {
  const { api, mqtt, telemetry } = board?.ports ?? defaultPorts;
  const ofVoter = new Map([
    [api, "the API"],
    [telemetry, "the public MQTT topics"],
  ]);
  if (board?.hasSharedBroker !== true) ofVoter.set(mqtt, "MQTT between boards");
  return ingressKeys.flatMap((key) => {
    const port = settings[key];
    const use = ofVoter.get(port);
    if (use !== undefined) {
      const isHarmless = board?.isVoter === false || sourceOf(key) === "default";
      const message = `${nameOf(key)} ${port} is the port of ${use}, so a voter cannot serve Ingresses there: choose another port, or 0 for none`;
      return settingProblem(isHarmless ? "warning" : "mistake", [key], message);
    }
    const range = sharedRanges.find(({ from, to }) => port >= from && port <= to);
    if (range === undefined) return [];
    const message = `${nameOf(key)} ${port} is among the ports of ${range.use} (${range.from} to ${range.to}), and may be taken: choose another port`;
    return settingProblem("warning", [key], message);
  });
}
