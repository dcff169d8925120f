/** `bramble doctor`: checks a board and prints the findings. */
import { type Command, Option } from "commander";
import { stringify } from "yaml";
import { defaultServiceCidr } from "../api/services/service-range.ts";
import { counted, type DoctorReport, type Finding, type Severity } from "../doctor/finding.ts";
import { type CliActions, type CliContext, defaultPodCidr } from "./cli-actions.ts";
import { ExitCode } from "./objects/exit-code.ts";
import { podCidrValue, serviceCidrValue } from "./option-values.ts";
import { type BoardFlags, boardOf, boardOptions } from "./shared-options.ts";

/** Shells give the codes above to signals and to programs that could not be started. */
const exitCodeMax = 125;
const forms = ["text", "json", "yaml"] as const;
const severities = ["error", "warning", "note"] as const satisfies readonly Severity[];

interface DoctorFlags extends BoardFlags {
  readonly fix: boolean;
  readonly podCidr: string;
  readonly serviceCidr: string;
  readonly output: (typeof forms)[number];
}

export function addDoctorCommand(program: Command, actions: CliActions, io: CliContext): void {
  boardOptions(program.command("doctor").description("check this board for problems"))
    .option("--pod-cidr <range>", "address range of pods, if the board has no fleet yet", podCidrValue, defaultPodCidr)
    .option("--service-cidr <range>", "the same of Services", serviceCidrValue, defaultServiceCidr)
    .option("--fix", "apply safe fixes, show them, and check again", false)
    .addOption(new Option("-o, --output <form>", "output format").choices(forms).default("text"))
    .action(async ({ fix, podCidr, serviceCidr, output, ...flags }: DoctorFlags) => {
      const { address: _, ...board } = boardOf(flags);
      const report = await actions.examine({ ...board, podCidr, serviceCidr, fix }, (line) =>
        io.err(`fixing ${line}\n`),
      );
      io.out(output === "text" ? reportText(report) : reportData(report, output));
      const left = counted(report.findings).length;
      if (left > 0) throw new ExitCode(Math.min(left, exitCodeMax), summary(report.findings));
    });
}

/** `1 error, 2 notes`: as many as are listed. */
function summary(findings: readonly Finding[]): string {
  return severities
    .map((severity) => ({ severity, count: findings.filter((finding) => finding.severity === severity).length }))
    .filter(({ count }) => count > 0)
    .map(({ severity, count }) => `${count} ${severity}${count === 1 ? "" : "s"}`)
    .join(", ");
}

function reportData({ findings, applied }: DoctorReport, form: "json" | "yaml"): string {
  const shown = {
    findings: findings.map(({ steps, ...finding }) => ({ ...finding, fixable: steps !== undefined })),
    applied,
    left: counted(findings).length,
  };
  return form === "json" ? `${JSON.stringify(shown, undefined, 2)}\n` : stringify(shown, { lineWidth: 0 });
}

function reportText({ findings, applied }: DoctorReport): string {
  const fixes = applied.map(({ check, steps, failure }) =>
    failure === undefined ? `fixed ${check}: ${steps.join("; ")}\n` : `could not fix ${check}: ${failure}\n`,
  );
  const verdict = counted(findings).length === 0 ? "This board is ready to run bramble.\n" : "";
  const hint = findings.some(({ steps }) => steps !== undefined)
    ? "Fix the findings marked * with: bramble doctor --fix\n"
    : "";
  return [...fixes, ...findings.map(findingText), verdict, hint].filter((part) => part !== "").join("\n");
}

function findingText({ check, severity, what, why, fix, steps }: Finding): string {
  return `${severity}: ${what} [${check}]${steps === undefined ? "" : " *"}\n    why: ${why}\n    fix: ${fix}\n`;
}
