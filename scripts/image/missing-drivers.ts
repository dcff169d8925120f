/** Finds the devices that a board needs for its boot, and for which the initramfs has no driver. Pure. */
import { bootDevices } from "./boot-devices.ts";
import { type TreeNode, textsOf } from "./device-tree.ts";

export interface KernelDrivers {
  /** The text of `modules.alias`. */
  readonly aliases: string;
  /** The uncompressed kernel. It contains the `compatible` texts of its built-in drivers, which no list has. */
  readonly image: Buffer;
  /** The names of the modules that the initramfs loads, and of those that are built in. */
  readonly present: ReadonlySet<string>;
}

/** Modules that a device needs although `modules.alias` does not name them for its `compatible` text. */
const unlistedModules: Readonly<Record<string, string>> = {
  // The drivers of these two create a further device.
  "brcm,bcm2835-pm-wdt": "bcm2835_wdt",
  "snps,dwc3": "xhci_plat_hcd",
  // The Raspberry Pi 5's I/O chip is matched by its PCI id.
  "pci1de4,1": "rp1_pci",
};

/** Returns one sentence for each driver that is missing. */
export function missingDrivers(tree: readonly TreeNode[], kernel: KernelDrivers): string[] {
  const aliases = Array.from(kernel.aliases.matchAll(/^alias of:N\*T\*C(\S+) (\S+)$/gm));
  const modulesFor = (compatible: string) =>
    aliases.filter(([, each]) => each === compatible).map(([, , module = ""]) => module);
  return bootDevices(tree).flatMap(({ node, neededBy }) => {
    const device = node === neededBy ? node.path : `${node.path}, which ${neededBy.path} needs,`;
    const compatibles = textsOf(node, "compatible");
    const unlisted = compatibles.flatMap((compatible) => unlistedModules[compatible] ?? []);
    // The most specific text comes first.
    const matched = compatibles.find((each) => modulesFor(each).length > 0 || kernel.image.includes(`\0${each}\0`));
    if (compatibles.length > 0 && matched === undefined && unlisted.length === 0) {
      return [`${device} has no driver in this kernel (${compatibles.join(", ")})`];
    }
    const choices = [modulesFor(matched ?? ""), ...unlisted.map((module) => [module])];
    return choices
      .filter((modules) => modules.length > 0 && !modules.some((module) => kernel.present.has(module)))
      .map((modules) => `${device} lacks the module ${modules.join(" or ")}`);
  });
}
