/** Tries rules on the kernel, and narrows a refusal to the options that the kernel lacks. */
import { type KernelOption, kernelOptions } from "./kernel-options.ts";
import type { CheckRules } from "./ports.ts";

export interface Refusal {
  /** The error of nft. */
  readonly error: string;
  /** The missing kernel options; empty if the kernel accepts each expression alone. */
  readonly lacking: readonly KernelOption[];
}

/** Tests a ruleset. Returns the error and the missing kernel options, or undefined if the kernel accepts it. */
export async function tryRules(check: CheckRules, ruleset: string): Promise<Refusal | undefined> {
  const error = await check(ruleset);
  if (error === undefined) return undefined;
  const lacking: KernelOption[] = [];
  const unusable = new Set<string | undefined>();
  for (const option of kernelOptions.filter(({ usedBy }) => usedBy.test(ruleset))) {
    if (unusable.has(option.parent)) unusable.add(option.name);
    else if ((await check(option.probe)) !== undefined) {
      unusable.add(option.name);
      lacking.push(option);
    }
  }
  return { error, lacking };
}

/** Describes why the kernel refuses the rules and how to fix that, for use in an event. */
export function describeRefusal({ error, lacking }: Refusal): string {
  if (lacking.length === 0) {
    return `the kernel refuses the rules (${error}); upgrade the board's kernel and nftables, and see bramble doctor there`;
  }
  const names = lacking.map(({ name, module }) => (module === undefined ? name : `${name} (module ${module})`));
  return `the kernel lacks ${names.join(", ")}; install the kernel's modules or boot one that has this, see bramble doctor on the board`;
}
