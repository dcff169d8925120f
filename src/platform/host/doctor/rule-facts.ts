/** Finds out which of Bramble's firewall rules and network interfaces the kernel does not support. */
import type { KernelLack, RefusedRules, RequirementFacts } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { kernelOptions } from "#network/kernel-support/kernel-options.ts";
import type { CheckRules } from "#network/kernel-support/ports.ts";
import { findRefusedRules } from "#network/kernel-support/survey-rules.ts";
import { createCheckRules } from "../../nftables/check-rules.ts";
import { exposedRule } from "../network/docker-forward-filter.ts";
import { CommandError } from "../run-command.ts";
import { type KernelBuild, readKernelBuild } from "./kernel-build.ts";

type Option = Pick<KernelLack, "name" | "module">;

const linkOptions: readonly Option[] = [
  { name: "CONFIG_VETH", module: "veth" },
  { name: "CONFIG_BRIDGE", module: "bridge" },
];
const connmarkOption: Option = { name: "CONFIG_NETFILTER_XT_MATCH_CONNMARK", module: "xt_connmark" };

/** Finds the rules that the kernel refuses, by trying them, or without nft from its configuration and modules. */
export async function readRefusedRules(
  root: HostRoot,
  { programs, uid }: RequirementFacts,
): Promise<readonly RefusedRules[]> {
  if (uid !== 0) return [];
  const build = await readKernelBuild(root);
  const lackOf = ({ name, module }: Option): KernelLack => ({ name, module, state: build.stateOf({ name, module }) });
  const surveyed = await findRefusedRules(programs.nft ? createCheckRules(root.run) : checkByConfig(build)).catch(
    () => [],
  );
  const refused: RefusedRules[] = surveyed.map(({ lacking, ...rest }) => ({ ...rest, lacking: lacking.map(lackOf) }));
  const links = linkOptions.map(lackOf).filter(isMissing);
  if (links.length > 0)
    refused.push({ effect: "pods get no network interface", isEssential: true, error: "", lacking: links });
  if (await refusesConnmark(root)) {
    const effect = "Docker's packet filter may drop connections to NodePorts, load balancers and host ports";
    refused.push({ effect, isEssential: false, error: "", lacking: [lackOf(connmarkOption)] });
  }
  return refused;
}

function checkByConfig(build: KernelBuild): CheckRules {
  const missing = kernelOptions.filter((option) => isMissing({ state: build.stateOf(option) }));
  return async (ruleset) => missing.find(({ usedBy }) => usedBy.test(ruleset))?.name;
}

function isMissing({ state }: Pick<KernelLack, "state">): boolean {
  return state === "notBuilt" || state === "notInstalled";
}

/** Whether iptables refuses a `connmark` rule. Tries it in a temporary network namespace. */
async function refusesConnmark(root: HostRoot): Promise<boolean> {
  const fails = (rule: readonly string[]) =>
    root.run(["unshare", "--net", "iptables", "-w", "-A", "FORWARD", ...rule]).then(
      () => false,
      (error: unknown) => error instanceof CommandError,
    );
  return (await fails(exposedRule)) && !(await fails(["-j", "ACCEPT"]));
}
