/**
 * Switches a Raspberry Pi's interfaces. The firmware reads `tryboot.txt` for one boot only, so any further boot has the old
 * settings. `config.txt` changes after the verdict.
 */
import { existsSync } from "node:fs";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { ignoreMissing } from "#lib/errors.ts";
import { commandSucceeds } from "#platform/host/run-command.ts";
import { hasOwnBlock, withInterfaces } from "../board/boot-config.ts";
import type { Setter } from "../board/ports.ts";
import type { PiInterfaces } from "../contract/settings.ts";
import { readText, removeFile, replaceFile, type System } from "./system-files.ts";

/** The entries of the device tree that name each interface's node. The first that exists counts. */
const nodeNames = {
  i2c: ["__symbols__/i2c_arm", "aliases/i2c1"],
  spi: ["__symbols__/spi0", "aliases/spi0"],
  serial: ["aliases/serial0"],
};
/** On a Pi 5, `serial0` may be the connector for debugging. */
const serialOfPi5 = ["aliases/uart0"];

export function interfacesSetter({ root, run }: System): Setter<PiInterfaces, true> {
  const boot = join(root, "boot/firmware");
  const configPath = join(boot, "config.txt");
  const trialPath = join(boot, "tryboot.txt");
  /** systemd passes this file's text to the firmware at the next reboot, whoever asks for that. */
  const rebootArgument = join(root, "run/systemd/reboot-param");
  const modulesPath = join(root, "etc/modules-load.d/bramble-i2c.conf");
  const tree = join(root, "sys/firmware/devicetree/base");
  const readProperty = async (name: string) => (await readText(join(tree, name)))?.replace(/\0$/, "");
  // Bytes stay as they are in Latin-1, whatever the file's encoding.
  const readConfig = () => readFile(configPath, "latin1");
  const writeConfig = async (path: string, interfaces: PiInterfaces) =>
    replaceFile(path, Buffer.from(withInterfaces(await readConfig(), interfaces), "latin1"), 0o755);

  async function isOn(name: keyof PiInterfaces): Promise<boolean> {
    if (name === "oneWire") return (await readdir(tree)).some((node) => node.startsWith("onewire"));
    const isPi5 = (await readProperty("compatible"))?.includes("bcm2712");
    for (const entry of name === "serial" && isPi5 ? serialOfPi5 : nodeNames[name]) {
      const node = await readProperty(entry);
      if (node !== undefined) return ((await readProperty(join(node, "status"))) ?? "okay").startsWith("ok");
    }
    return false;
  }

  async function findDifference(interfaces: PiInterfaces): Promise<string | undefined> {
    for (const name of ["i2c", "spi", "serial", "oneWire"] as const) {
      const wanted = interfaces[name];
      if (wanted !== undefined && wanted !== (await isOn(name)))
        return `the running system has ${name} ${wanted ? "off" : "on"}`;
    }
    return undefined;
  }

  /** After a trial that was not kept, the running system shows settings that `config.txt` does not have. */
  async function isUnsaved(interfaces: PiInterfaces): Promise<boolean> {
    const flag = await readFile(join(tree, "chosen/bootloader/tryboot")).catch(ignoreMissing);
    const text = await readConfig();
    return flag?.some((byte) => byte !== 0) === true && withInterfaces(text, interfaces) !== text;
  }

  return {
    effect: "reboot",
    changeSchema: z.literal(true),
    async findObstacle() {
      if (!(await readProperty("model"))?.startsWith("Raspberry Pi")) return "it is not a Raspberry Pi";
      if (
        !existsSync(configPath) ||
        !existsSync(join(boot, "overlays")) ||
        existsSync(join(root, "usr/lib/bramble-image"))
      )
        return "interfaces need the kernel and the /boot/firmware of Raspberry Pi OS";
      if (!existsSync(join(root, "run/systemd/system"))) return "it does not run systemd, which its reboot needs";
      if ((await readConfig()).includes("\0")) return "its config.txt is not plain text: save it as UTF-8";
      const theirs = await readText(trialPath);
      const hasSlots = /^\s*tryboot_a_b\s*=\s*1/m.test((await readText(join(boot, "autoboot.txt"))) ?? "");
      return hasSlots || (theirs !== undefined && !hasOwnBlock(theirs))
        ? "something else uses the firmware's tryboot there: see tryboot.txt and autoboot.txt in /boot/firmware"
        : undefined;
    },
    plan: async (interfaces) =>
      (await findDifference(interfaces)) || (await isUnsaved(interfaces)) ? true : undefined,
    async apply(interfaces) {
      await writeConfig(trialPath, interfaces);
      await writeFile(rebootArgument, "0 tryboot\n");
    },
    async findDifference(interfaces, change) {
      const difference = await findDifference(interfaces);
      const causes = "the board lost power instead of rebooting, or a line of config.txt contradicts";
      return difference && change ? `${difference}: ${causes}` : difference;
    },
    async keep(interfaces) {
      await writeConfig(configPath, interfaces);
      await removeFile(trialPath);
      if (interfaces.i2c === false) await removeFile(modulesPath);
      if (interfaces.i2c !== true) return;
      // Without this module, the bus has no file in /dev.
      await replaceFile(modulesPath, "i2c-dev\n", 0o644);
      await commandSucceeds(run, ["modprobe", "i2c-dev"]);
    },
    async undo() {
      await rm(rebootArgument, { force: true });
      await removeFile(trialPath);
    },
  };
}
