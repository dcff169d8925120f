/** `bramble demo`. Its code is loaded when it is called. */

import type { CommandSet } from "#cli/command-set.ts";
import { portParser } from "#cli/option-values.ts";
import { UsageError } from "#lib/errors.ts";
import { boardsMax, voterCount } from "../contract/plan-boards.ts";
import type { DemoMachinery } from "./demo-machinery.ts";
import type { DemoFlags } from "./run-demo.ts";

export function demoCommands(loadMachinery: () => Promise<DemoMachinery>): CommandSet {
  return {
    extend: (_, io) => ({
      commands: {
        beforeCompletion(program) {
          program
            .command("demo")
            .description("run a fleet of simulated boards on this machine until Ctrl-C, and open its dashboard")
            .option(
              "--port <port>",
              "the port of the dashboard and the API; by default a free one",
              portParser("--port"),
            )
            .option(
              "--boards <n>",
              `the number of boards, up to ${boardsMax}; more than ${voterCount} are kiosks in the middle of a rollout, some of them unwell`,
              parseBoardCount,
              voterCount,
            )
            .option("--no-open", "only print the dashboard's link")
            .action((flags: DemoFlags) =>
              io.interruptible(async (stop) =>
                (await import("./run-demo.ts")).runDemo(flags, await loadMachinery(), io, stop),
              ),
            );
        },
      },
    }),
  };
}

function parseBoardCount(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : 0;
  if (count >= voterCount && count <= boardsMax) return count;
  throw new UsageError(`--boards ${JSON.stringify(text)} is not a number from ${voterCount} to ${boardsMax}`);
}
