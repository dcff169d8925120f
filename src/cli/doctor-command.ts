/** `bramble doctor`: checks a board, or with `--fleet` the whole fleet, and prints the findings. */

import { type Command, Option } from "commander";
import { defaultServiceCidr } from "#api/services/service-range.ts";
import { type DoctorReport, type Finding, type Severity, withoutNotes } from "#doctor/finding.ts";
import { UsageError } from "#lib/errors.ts";
import { listFacts } from "./answer.ts";
import { type AdministratorFiles, type CliActions, type CliContext, defaultPodCidr } from "./cli-actions.ts";
import { countsFindings, ExitCode } from "./objects/exit-code.ts";
import { durationParser, parsePodCidr, parseServiceCidr } from "./option-values.ts";
import { createOutputOption } from "./output.ts";
import { addBoardOptions, addKubeconfigOptions, type BoardFlags, toBoardOptions } from "./shared-options.ts";

/** The highest number of findings in an exit code. Shells reserve higher ones for signals and for programs that could not start. */
const exitCodeMax = 125;
const severities = ["error", "warning", "note"] as const satisfies readonly Severity[];
const boardOnly = [
  "local",
  "fix",
  "name",
  "address",
  "apiPort",
  "mqttPort",
  "wireguardPort",
  "telemetryPort",
  "podCidr",
  "serviceCidr",
];
const fleetOnly = ["kubeconfig", "context", "timeout"];
const timeoutValue = durationParser("--timeout");

interface DoctorFlags extends BoardFlags, AdministratorFiles {
  readonly fleet?: boolean;
  readonly timeout: number;
  readonly fix: boolean;
  readonly podCidr: string;
  readonly serviceCidr: string;
}

export function addDoctorCommand(program: Command, actions: CliActions, io: CliContext): void {
  const doctor = addBoardOptions(
    program.command("doctor").description("check this board, or the whole fleet, for problems"),
  )
    .setOptionValue(countsFindings, true)
    .option("--pod-cidr <range>", "address range of pods, if the board has no fleet yet", parsePodCidr, defaultPodCidr)
    .option("--service-cidr <range>", "the same of Services", parseServiceCidr, defaultServiceCidr)
    .option("--fix", "apply safe fixes, show them, and check again", false)
    .option("--local", "check this machine as a future board, although it is the laptop of a fleet")
    .addOption(createOutputOption(["text", "json", "yaml", "csv"], "pairs", "failures"))
    .addOption(
      new Option("--fleet", "test the network, DNS and volumes of all boards, with small pods").conflicts(boardOnly),
    )
    .addOption(
      new Option("--timeout <duration>", "with --fleet: how long a board may take to start a pod")
        .argParser(timeoutValue)
        .default(timeoutValue("60s"), "60s"),
    );
  addKubeconfigOptions(doctor).action(async (flags: DoctorFlags) => {
    if (flags.fleet === true) return checkFleet(actions, flags, io);
    const misplaced = fleetOnly.find((option) => doctor.getOptionValueSource(option) === "cli");
    if (misplaced !== undefined)
      throw new UsageError(`--${misplaced} needs --fleet: without it, the doctor checks only this board`);
    // Scripts that read the findings, as an installer does, always mean this machine.
    const isAsked = io.wantsData() || boardOnly.some((option) => doctor.getOptionValueSource(option) === "cli");
    if (!isAsked && process.platform === "linux" && (await actions.findPlace(flags)) === "laptopWithFleet")
      throw new UsageError(
        "this machine is no board: `bramble status` shows the problems of its fleet, and `bramble doctor --fleet` tests that fleet. To check this machine as a future board, run `sudo bramble doctor --local`",
      );
    return checkBoard(actions, flags, io);
  });
}

async function checkBoard(actions: CliActions, flags: DoctorFlags, io: CliContext): Promise<void> {
  const { fix, podCidr, serviceCidr } = flags;
  const { address: _, ...board } = toBoardOptions(flags);
  const report = await actions.examine({ ...board, podCidr, serviceCidr, fix }, (line) => io.err(`fixing ${line}\n`));
  const findings = report.findings.map(({ steps, ...finding }) => ({ ...finding, fixable: steps !== undefined }));
  const left = withoutNotes(report.findings).length;
  await io.show({
    text: reportText(report),
    items: listFacts(findings, "check", "severity", "what", "why", "fix", "fixable"),
    json: { findings, applied: report.applied, left },
  });
  if (left > 0) throw new ExitCode(Math.min(left, exitCodeMax), summarizeFindings(report.findings));
}

async function checkFleet(actions: CliActions, flags: DoctorFlags, io: CliContext): Promise<void> {
  // Imported late, because no other command needs these modules.
  const { examineFleet } = await import("./fleet-doctor/examine-fleet.ts");
  const { describeFleetReport } = await import("./fleet-doctor/fleet-report-text.ts");
  const report = await examineFleet(await actions.connect(flags), flags.timeout, io);
  await io.show(describeFleetReport(report));
  const { length } = report.failures;
  if (length > 0) throw new ExitCode(Math.min(length, exitCodeMax), `${length} failure${length === 1 ? "" : "s"}`);
  if (report.leftovers.length > 0) throw new ExitCode(1, "some of the doctor's objects are not removed yet");
}

/** Counts the findings by severity: `1 error, 2 notes`. */
function summarizeFindings(findings: readonly Finding[]): string {
  return severities
    .map((severity) => ({ severity, count: findings.filter((finding) => finding.severity === severity).length }))
    .filter(({ count }) => count > 0)
    .map(({ severity, count }) => `${count} ${severity}${count === 1 ? "" : "s"}`)
    .join(", ");
}

function reportText({ findings, applied }: DoctorReport): string {
  const fixes = applied.map(({ check, steps, failure }) =>
    failure === undefined ? `fixed ${check}: ${steps.join("; ")}\n` : `could not fix ${check}: ${failure}\n`,
  );
  const verdict = withoutNotes(findings).length === 0 ? "This board is ready to run bramble.\n" : "";
  const hint = findings.some(({ steps }) => steps !== undefined)
    ? "Fix the findings marked * with: bramble doctor --fix\n"
    : "";
  return [...fixes, ...findings.map(findingText), verdict, hint].filter((part) => part !== "").join("\n");
}

function findingText({ check, severity, what, why, fix, steps }: Finding): string {
  return `${severity}: ${what} [${check}]${steps === undefined ? "" : " *"}\n    why: ${why}\n    fix: ${fix}\n`;
}
