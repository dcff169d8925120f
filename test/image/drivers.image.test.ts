/** Every recipe's boot partition and initramfs, made from Debian's real kernels, device trees and boot loaders. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { parseDeviceTree, type TreeNode } from "#scripts/image/device-tree.ts";
import { kernelOf, readDeviceTree } from "#scripts/image/kernel-files.ts";
import { knownBoards, readRecipe } from "#scripts/image/recipe.ts";
import { makeTinyCard } from "./tiny-board.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-drivers-"));
afterAll(() => rmSync(scratch, { recursive: true }));

/** Returns the directory with the card's files. */
async function build(board: string, leftOut?: string): Promise<string> {
  const recipe = readRecipe(board);
  const kernel = { ...recipe.kernel, modules: recipe.kernel.modules.filter((module) => module !== leftOut) };
  const work = mkdtempSync(join(scratch, board));
  await makeTinyCard({ ...recipe, kernel, partitions: { ...recipe.partitions, rootMib: 96, dataMib: 96 } }, work);
  return work;
}

it.each(knownBoards())("%s has its drivers and boot files", async (board) => {
  await expect(build(board)).resolves.toBeDefined();
});

it.each([
  ["pi-4", "fixed", "/sd_vcc_reg, which /emmc2bus/mmc@7e340000 needs,"],
  ["pi-4", "gpio_regulator", "bcm2711-rpi-400.dtb"],
  ["pi-4", "reset_raspberrypi", "/usb@0,0 needs"],
  ["pi-4", "bcm2835_wdt", "/soc/watchdog@"],
  ["pi-3", "fixed", "bcm2837-rpi-cm3-io3.dtb"],
  ["pi-zero-2-w", "bcm2835", "/soc/mmc@7e202000"],
  ["pi-5", "pinctrl_brcmstb_bcm2712", "bcm2712-d-rpi-5-b.dtb"],
  ["pi-5", "gpio_brcmstb", "/mmc@fff000 needs"],
  ["pi-5", "irq_bcm2712_mip", "/pcie@1000110000 needs"],
  ["pi-5", "rp1_pci", "/usb@40200000 needs"],
  ["pi-5", "pinctrl_rp1", "/usb@40200000 needs"],
  ["pi-5", "xhci_plat_hcd", "/usb@40300000"],
])("the build of %s fails without %s", async (board, module, place) => {
  await expect(build(board, module)).rejects.toThrow(new RegExp(`${place}.* lacks the module ${module}\\b`));
});

it("the overlay for newer Pi 5 boards gives the kernel's tree for them, under the name that the radio needs", async () => {
  const work = await build("pi-5");
  const at = (name: string) => join(work, name);
  await runCommand(["mcopy", "-i", at("boot.part"), "::bcm2712-rpi-5-b.dtb", "::overlays/bcm2712d0.dtbo", work]);
  await runCommand(["fdtoverlay", "-i", at("bcm2712-rpi-5-b.dtb"), "-o", at("applied"), at("bcm2712d0.dtbo")]);
  const applied = parseDeviceTree(readFileSync(at("applied")), "applied");
  const belowRoot = (tree: readonly TreeNode[]) => tree.slice(1).map(({ path, properties }) => ({ path, properties }));
  expect(belowRoot(applied)).toEqual(belowRoot(readDeviceTree(kernelOf(at("root")), "bcm2712-d-rpi-5-b.dtb")));
  expect(await runCommand(["fdtget", at("applied"), "/", "compatible"])).toMatch(/^raspberrypi,5-model-b /);
});
