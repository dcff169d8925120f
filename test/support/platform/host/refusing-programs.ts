import { CommandError, type RunCommand } from "#platform/host/run-command.ts";

/** Simulates a kernel with missing features: `nft` and `iptables` fail for rules that `lacks` matches. */
export function refusing(run: RunCommand, lacks: () => RegExp | undefined): RunCommand {
  return async (command, input) => {
    const rules = command.includes("nft") ? input : command.includes("iptables") ? command.join(" ") : undefined;
    if (rules === undefined || lacks()?.test(rules) !== true) return run(command, input);
    throw new CommandError(command, 1, "Error: Could not process rule: No such file or directory");
  };
}
