/** Checks whether the kernel accepts the pod network's rules and interfaces, and suggests a fix if not. */
import type { HostFacts, KernelLack, RefusedRules } from "../facts.ts";
import type { Finding } from "../finding.ts";

export function checkRules({ kernel: { refusedRules }, system: { kernelRelease } }: HostFacts): readonly Finding[] {
  return refusedRules.map((refused) => {
    const cause = describeRefusal(refused);
    const rest = { why: refused.effect, ...suggestKernelFix(refused.lacking, kernelRelease) };
    // Only essential rules are errors, because an error stops the installer.
    return refused.isEssential
      ? { check: "nftables", severity: "error", what: `this kernel cannot run pods' networks: it ${cause}`, ...rest }
      : { check: "kernel-feature", severity: "warning", what: `this kernel ${cause}`, ...rest };
  });
}

function describeRefusal({ lacking, error }: RefusedRules): string {
  if (lacking.length === 0) return `refuses rules (${error})`;
  const names = lacking.map(({ name, module }) => (module === undefined ? name : `${name} (module ${module})`));
  return `lacks ${names.join(", ")}`;
}

function suggestKernelFix(lacking: readonly KernelLack[], release: string): Pick<Finding, "fix" | "steps"> {
  if (lacking.length === 0) return { fix: "apt-get update && apt-get full-upgrade, then reboot" };
  const has = (state: KernelLack["state"]) => lacking.some((each) => each.state === state);
  const modules = lacking.flatMap(({ module }) => module ?? []);
  const options = lacking.map(({ name, module }) => `${name}=${module === undefined ? "y" : "m"}`).join(" ");
  const build = `one that is built with ${options}`;
  if (release.includes("tegra")) return { fix: `NVIDIA's kernel for Jetson is built without this: boot ${build}` };
  const otherKernel = `boot the distribution's own kernel, or ${build}`;
  if (has("notBuilt") || modules.length === 0) return { fix: otherKernel };
  if (has("unlisted")) {
    return { fix: `/lib/modules/${release} is missing: reboot if the kernel was upgraded; otherwise ${otherKernel}` };
  }
  if (has("notInstalled")) {
    const extra = extraModulesPackage(release);
    return { fix: extra === undefined ? otherKernel : `apt-get install ${extra}` };
  }
  return {
    fix: `modprobe -a ${modules.join(" ")}; if that fails, look for these modules in /etc/modprobe.d`,
    steps: [{ kind: "run", command: ["modprobe", "-a", ...modules] }],
  };
}

/** Returns the Ubuntu package with the extra modules of this kernel; undefined for other kernels. */
function extraModulesPackage(release: string): string | undefined {
  if (release.endsWith("-raspi")) return `linux-modules-extra-raspi linux-modules-extra-${release}`;
  return /-(generic|lowlatency|aws|azure|gcp|oracle)$/.test(release) ? `linux-modules-extra-${release}` : undefined;
}
