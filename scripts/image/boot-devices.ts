/** Follows a device tree from its storage and its watchdog to everything that they need in order to work. Pure. */
import { cellsOf, type TreeNode, textsOf } from "./device-tree.ts";

export interface BootDevice {
  readonly node: TreeNode;
  /** The controller or watchdog that needs this device, which may be the device itself. */
  readonly neededBy: TreeNode;
}

/** The controllers of cards and disks, and the watchdog, through which a board without PSCI restarts. */
const startNames = /\/(mmc|usb|pcie|watchdog)(@[^/]*)?$/;

/**
 * Properties that refer to suppliers, as in Linux's `drivers/of/property.c`. Each reference is followed by as many
 * arguments as the supplier's property `cells` says.
 */
const references: readonly (readonly [property: RegExp, cells?: string])[] = [
  [/-supply$|^(pinctrl-\d+|mmc-pwrseq|firmware|nvmem-cells|extcon|wakeup-parent)$/],
  [/^(?!.*nr-gpios$)(.*-)?gpios?$/, "#gpio-cells"],
  [/^(assigned-)?clocks$|^assigned-clock-parents$/, "#clock-cells"],
  [/^dmas$/, "#dma-cells"],
  [/^interconnects$/, "#interconnect-cells"],
  [/^interrupts-extended$/, "#interrupt-cells"],
  [/^iommus$/, "#iommu-cells"],
  [/^mboxes$/, "#mbox-cells"],
  [/^msi-parent$/, "#msi-cells"],
  [/^phys$/, "#phy-cells"],
  [/^power-domains$/, "#power-domain-cells"],
  [/^pwms$/, "#pwm-cells"],
  [/^resets$/, "#reset-cells"],
];

/** Returns each enabled device that must have a driver before the root is mounted. */
export function bootDevices(tree: readonly TreeNode[]): BootDevice[] {
  const byHandle = new Map(tree.map((node) => [cellsOf(node, "phandle")[0], node]));
  byHandle.delete(undefined);
  const found = new Map<TreeNode, BootDevice>();
  const visit = (node: TreeNode | undefined, neededBy: TreeNode) => {
    if (node?.parent === undefined || found.has(node) || !isEnabled(node)) return;
    found.set(node, { node, neededBy });
    visit(node.parent, neededBy);
    if (node.properties.has("interrupts")) visit(interruptControllerOf(node, byHandle), neededBy);
    for (const supplier of suppliersOf(node, byHandle)) visit(supplier, neededBy);
  };
  for (const node of tree) {
    const isRadioBus = tree.some(({ path }) => path.startsWith(`${node.path}/wifi@`));
    const isUsbGadget = textsOf(node, "dr_mode").includes("peripheral");
    if (startNames.test(node.path) && !isRadioBus && !isUsbGadget) visit(node, node);
  }
  return Array.from(found.values());
}

type Handles = ReadonlyMap<number | undefined, TreeNode>;

function* suppliersOf(node: TreeNode, byHandle: Handles): Generator<TreeNode> {
  for (const name of node.properties.keys()) {
    const reference = references.find(([property]) => property.test(name));
    if (reference === undefined) continue;
    const [, cellsName] = reference;
    const cells = cellsOf(node, name);
    while (cells.length > 0) {
      // A reference of 0 is a placeholder without arguments.
      const supplier = byHandle.get(cells.shift());
      if (supplier === undefined) continue;
      yield supplier;
      if (cellsName !== undefined) cells.splice(0, cellsOf(supplier, cellsName)[0] ?? 0);
    }
  }
}

function interruptControllerOf(node: TreeNode, byHandle: Handles): TreeNode | undefined {
  const next = byHandle.get(cellsOf(node, "interrupt-parent")[0]) ?? node.parent;
  return next === undefined || next.properties.has("#interrupt-cells") ? next : interruptControllerOf(next, byHandle);
}

function isEnabled(node: TreeNode): boolean {
  const [status = "okay"] = textsOf(node, "status");
  return status.startsWith("ok") && (node.parent === undefined || isEnabled(node.parent));
}
