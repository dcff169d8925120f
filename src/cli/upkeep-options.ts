/** The options of `bramble run` that keep memory and disk space free. They are named after a kubelet's. */
import { type Command, Option } from "commander";
import { parseQuantity, quantityValue } from "#api/meta/quantity.ts";
import {
  defaultUpkeep,
  evictionSignals,
  parseEvictionThresholds,
  parseReserved,
  type UpkeepSettings,
} from "#api/rules/node-pressure/upkeep-settings.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { durationParser } from "./option-values.ts";

export interface UpkeepFlags {
  readonly evictionHard: UpkeepSettings["evictionHard"];
  readonly imageGcHighThreshold: number;
  readonly imageGcLowThreshold: number;
  readonly systemReserved: UpkeepSettings["systemReserved"];
  readonly containerLogMaxSize: number;
  readonly keptLogsMaxSize: number;
  readonly keptLogsMaxAge: number;
}

const logBytesMin = 64 * 1024;

export const evictionParser = (option: string) => optionParser(option, parseEvictionThresholds);
export const reservedParser = (option: string) => optionParser(option, parseReserved);

/** Returns a parser that converts a size such as `5M` or `10Mi` to bytes. */
export function logSizeParser(option: string): (text: string) => number {
  return (text) => {
    const bytes = parseQuantity(text) === undefined ? 0 : quantityValue(text);
    if (bytes >= logBytesMin) return bytes;
    throw new UsageError(
      `${option} ${JSON.stringify(text)} is not a size of 64Ki or more: use a number and Mi, as in 10Mi`,
    );
  };
}

/** Returns a parser for the total size of stored logs; `0` means that no logs are kept. */
export function logBudgetParser(option: string): (text: string) => number {
  return (text) => (text === "0" ? 0 : logSizeParser(option)(text));
}

function percentParser(option: string): (text: string) => number {
  return (text) => {
    if (/^\d{1,2}$/.test(text) && text !== "0" && text !== "00") return Number(text);
    throw new UsageError(`${option} ${JSON.stringify(text)} is not a share of the disk: use a number from 1 to 99`);
  };
}

function optionParser<Value>(option: string, parse: (text: string) => Value): (text: string) => Value {
  return (text) => {
    try {
      return parse(text);
    } catch (cause) {
      throw new UsageError(`${option}: ${messageOf(cause)}`, { cause });
    }
  };
}

export function addUpkeepOptions(command: Command): Command {
  const { evictionHard, imageGc, systemReserved, containerLog, keptLogs } = defaultUpkeep;
  const thresholds = evictionSignals.map((signal) => `${signal}<${evictionHard[signal]}`).join(",");
  const add = (name: string, description: string) => new Option(name, description);
  return command
    .addOption(
      add("--eviction-hard <thresholds>", "evict pods when the board has less left than this")
        .argParser(evictionParser("--eviction-hard"))
        .default(evictionHard, thresholds),
    )
    .addOption(
      add("--image-gc-high-threshold <percent>", "remove unused images when the disk is this full")
        .argParser(percentParser("--image-gc-high-threshold"))
        .default(imageGc.highPercent),
    )
    .addOption(
      add("--image-gc-low-threshold <percent>", "stop removing images when the disk is only this full")
        .argParser(percentParser("--image-gc-low-threshold"))
        .default(imageGc.lowPercent),
    )
    .addOption(
      add("--system-reserved <amounts>", "memory and disk space that pods cannot request")
        .argParser(reservedParser("--system-reserved"))
        .default(systemReserved, "memory=78Mi,ephemeral-storage=512Mi"),
    )
    .addOption(
      add("--container-log-max-size <size>", "size of a log file; each container keeps two")
        .argParser(logSizeParser("--container-log-max-size"))
        .default(containerLog.fileBytesMax, "5M"),
    )
    .addOption(
      add("--kept-logs-max-size <size>", "size of all logs of deleted pods and earlier containers; 0 keeps none")
        .argParser(logBudgetParser("--kept-logs-max-size"))
        .default(keptLogs.bytesMax, "100M"),
    )
    .addOption(
      add("--kept-logs-max-age <duration>", "how long these logs are kept")
        .argParser(durationParser("--kept-logs-max-age"))
        .default(keptLogs.ageMsMax, "7d"),
    );
}

export function toUpkeepSettings(flags: UpkeepFlags): UpkeepSettings {
  const highPercent = flags.imageGcHighThreshold;
  const lowPercent = flags.imageGcLowThreshold;
  return {
    evictionHard: flags.evictionHard,
    imageGc: { highPercent, lowPercent },
    systemReserved: flags.systemReserved,
    containerLog: { fileBytesMax: flags.containerLogMaxSize },
    keptLogs: { bytesMax: flags.keptLogsMaxSize, ageMsMax: flags.keptLogsMaxAge },
  };
}
