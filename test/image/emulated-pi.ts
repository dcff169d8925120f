/**
 * Starts a card on QEMU's Raspberry Pi machines, which came with QEMU 9. They do not run the Pi's firmware, so this file does
 * its work: it takes the boot loader, the device tree and the arguments from the card's boot partition.
 */
import { statSync, truncateSync } from "node:fs";
import { dirname, join } from "node:path";
import { runCommand } from "#platform/host/run-command.ts";
import type { Recipe } from "#scripts/image/recipe.ts";
import { bootPartitionOf } from "./boot-partition.ts";
import { TinyBoard } from "./tiny-board.ts";

export interface PiModel {
  readonly machine: string;
  readonly tree: string;
  /** Changes of the tree where the emulator differs from the board: node, property, type and values, as `fdtput` takes them. */
  readonly changes: (read: (node: string, property: string) => Promise<string>) => Promise<readonly string[]>;
}

const disabled = (node: string) => `${node} status s disabled`;

export const pi3: PiModel = { machine: "raspi3b", tree: "bcm2837-rpi-3-b.dtb", changes: async () => [] };
export const pi4: PiModel = {
  machine: "raspi4b",
  tree: "bcm2711-rpi-4-b.dtb",
  async changes(read) {
    const pins = await read("/soc/gpio@7e200000", "phandle");
    const absent = ["mmc@7e300000", "clock@7ef00000", "interrupt-controller@7ef00100", "i2c@7ef04500", "i2c@7ef09500"];
    return [
      ...absent.map((node) => disabled(`/soc/${node}`)),
      // The card is on the older controller's address, and its regulators on pins that exist. It still needs both.
      "/emmc2bus/mmc@7e340000 reg x 0 7e300000 100",
      `/sd_vcc_reg gpio x ${pins} 6 0`,
      `/sd_io_1v8_reg gpios x ${pins} 4 0`,
    ];
  },
};

/** The instructions `wfi; b .-4`. Without them, the three cores that wait for Linux would each keep a real core busy. */
const sleepForEver = "0x17ffffffd503207f";
const sleepAddress = "0x1000";
const parkedCores = [
  `loader,addr=${sleepAddress},data=${sleepForEver},data-len=8`,
  ...[1, 2, 3].map((core) => `loader,addr=${sleepAddress},cpu-num=${core}`),
];

/** U-Boot uses the serial pins, as on a board; they are the second line. Linux cannot drive QEMU's, and uses the other port. */
const serialLines = "-display none -monitor none -serial stdio -chardev socket,id=pins,fd=3 -serial chardev:pins".split(
  " ",
);
const emulatorArguments = ["initcall_blacklist=bcm2835aux_serial_driver_init", "console=ttyAMA0", "nosmp", "quiet"];

export async function startPi(model: PiModel, recipe: Recipe, card: string, log: string): Promise<TinyBoard> {
  const boot = bootPartitionOf(card, recipe);
  const loader = join(dirname(card), "loader");
  const tree = join(dirname(card), "tree");
  await boot.copy(/^kernel=(.*)$/m.exec(await boot.read("config.txt"))?.[1] ?? "", loader);
  await boot.copy(model.tree, tree);
  const read = async (node: string, property: string) =>
    (await runCommand(["fdtget", "-tx", tree, node, property])).trim();
  for (const change of [disabled("/soc/serial@7e201000/bluetooth"), ...(await model.changes(read))]) {
    const [node = "", property = "", type = "", ...values] = change.split(" ");
    await runCommand(["fdtput", "--type", type, tree, node, property, ...values]);
  }
  // The emulator takes only cards whose size is a power of two.
  truncateSync(card, 2 ** Math.ceil(Math.log2(statSync(card).size)));
  const words = [(await boot.read("cmdline.txt")).trim(), ...emulatorArguments].join(" ");
  const files = ["-kernel", loader, "-dtb", tree, "-append", words, "-drive", `file=${card},if=sd,format=raw`];
  const cores = parkedCores.flatMap((device) => ["-device", device]);
  return new TinyBoard(["-machine", model.machine, ...serialLines, ...files, ...cores], log);
}
