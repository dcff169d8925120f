/**
 * Lets mesh traffic through Docker's firewall. Docker sets the FORWARD policy to DROP if it finds `ip_forward` off. It
 * does not filter packets that the chain DOCKER-USER accepts, and keeps that chain across restarts.
 */
import { UsageError } from "#lib/errors.ts";
import { bridgeName, type ForwardFilter, tunnelName } from "#network/ports.ts";
import { serviceMark } from "#network/services/connection-mark.ts";
import { CommandError, type RunCommand } from "../run-command.ts";

type Rule = readonly string[];

const chain = "DOCKER-USER";
const podRules: readonly Rule[] = [
  ["-i", bridgeName, "-j", "ACCEPT"],
  ["-i", tunnelName, "-o", bridgeName, "-j", "ACCEPT"],
  ["-o", bridgeName, "-m", "conntrack", "--ctstate", "RELATED,ESTABLISHED", "-j", "ACCEPT"],
];
/** Accepts packets relayed between two boards that do not reach each other directly. */
const relayRule: Rule = ["-i", tunnelName, "-o", tunnelName, "-j", "ACCEPT"];
/** Accepts connections to a Service's port on this board, such as a NodePort. The endpoint may be on any board. */
export const exposedRule: Rule = [
  "-m",
  "connmark",
  "--mark",
  `${serviceMark.value}/${serviceMark.mask}`,
  "-j",
  "ACCEPT",
];

export function createDockerForwardFilter(run: RunCommand): ForwardFilter {
  /** Runs iptables; undefined if it fails or is not installed. */
  const ask = (...args: Rule) =>
    run(["iptables", "-w", ...args]).catch((error: unknown) => {
      if (error instanceof CommandError || error instanceof UsageError) return undefined;
      throw error;
    });

  /** Adds and removes rules. Continues after a refused rule, and throws its error at the end. */
  const change = async (wanted: readonly Rule[], unwanted: readonly Rule[]) => {
    const listed = (await ask("-S", chain))?.split("\n");
    if (listed === undefined) return;
    const isListed = (rule: Rule) => listed.includes(`-A ${chain} ${rule.join(" ")}`);
    let refused: Error | undefined;
    for (const rule of wanted) {
      // Look in the listing first, which saves a process. Then try `-C`: other versions may print rules differently.
      if (isListed(rule) || (await ask("-C", chain, ...rule)) !== undefined) continue;
      await run(["iptables", "-w", "-I", chain, ...rule]).catch(async (error: unknown) => {
        if (!(error instanceof CommandError)) throw error;
        refused ??= ruleRejectedError(rule, error, await ask("--version"));
      });
    }
    for (const rule of unwanted.filter(isListed)) await run(["iptables", "-w", "-D", chain, ...rule]);
    if (refused !== undefined) throw refused;
  };

  return {
    accept: ({ relays }) => (relays ? change([...podRules, relayRule], []) : change(podRules, [relayRule])),
    acceptExposed: (isWanted) => (isWanted ? change([exposedRule], []) : change([], [exposedRule])),
    async withdraw() {
      if ((await ask("-S", chain)) === undefined) return;
      // Errors are ignored, because deleting a rule that does not exist fails.
      for (const rule of [...podRules, relayRule, exposedRule]) await ask("-D", chain, ...rule);
    },
  };
}

function ruleRejectedError(rule: Rule, cause: CommandError, version = "iptables"): Error {
  const match = rule.includes("-m") ? rule[rule.indexOf("-m") + 1] : undefined;
  const need =
    match === undefined
      ? ""
      : `it needs CONFIG_NETFILTER_XT_MATCH_${match.toUpperCase()} (module xt_${match}) in the kernel, `;
  const [error] = cause.stderr.trim().split("\n");
  return new Error(
    `${version.trim()} cannot add a rule to ${chain} (${error}); ${need}see bramble doctor on the board`,
    {
      cause,
    },
  );
}
