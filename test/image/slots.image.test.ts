/** The boot script, its counter and the initramfs under QEMU with Debian's U-Boot, on a tiny root and without a network. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { counterOffsetsBytes } from "#scripts/image/layout.ts";
import { forbidPrompt } from "#scripts/image/make-partitions.ts";
import { type Recipe, readRecipe } from "#scripts/image/recipe.ts";
import { imagesDirectory } from "./image-work.ts";
import { makeTinyCard, TinyBoard, writeSlotB } from "./tiny-board.ts";
import { bootsIn, machine, uBoot } from "./virtual-board.ts";

const log = join(imagesDirectory, "slots.console.log");
const scratch = mkdtempSync(join(tmpdir(), "bramble-slots-"));
const at = (name: string) => join(scratch, name);
const card = at("card.img");
const slots = "/usr/lib/bramble-image/slots";
const virt = readRecipe("virt");
const recipe: Recipe = {
  ...virt,
  commandLine: ["quiet"],
  partitions: { ...virt.partitions, rootMib: 64, dataMib: 96 },
};
let board: TinyBoard;

beforeAll(async () => {
  mkdirSync(imagesDirectory, { recursive: true });
  writeFileSync(log, "");
  await build("old", recipe);
  await build("good", recipe, (root) => {
    for (const name of ["app", "package"]) mkdirSync(join(root, "var/lib", name));
  });
  await build("hasty", { ...recipe, trialSeconds: 1 });
  await build("panicking", recipe, (root) => writeFileSync(join(root, "sbin/init"), "#!/bin/busybox sh\nexit 1\n"));
}, 3_600_000);

beforeEach(async () => {
  await runCommand(["cp", "--sparse=always", at("old/image"), card]);
});
afterEach(() => board.cutPower());
afterAll(() => rmSync(scratch, { recursive: true }));

describe("a card with two slots", () => {
  it("keeps a system that is confirmed, with the data and the settings of the old one but not its other changes", async () => {
    await fillSlotB("good");
    expect(bootsIn(await powerOn())).toEqual(["A"]);
    await board.run("mkdir -p /var/lib/app '/my data' /etc/systemd/network");
    const kept = [
      "/var/lib/bramble/identity",
      "/var/lib/app/db",
      "/my data/x",
      "/etc/hostname",
      "/etc/systemd/network/1 0",
      "/etc/own",
    ];
    for (const path of [...kept, "/etc/version"]) await board.run(`echo mine >'${path}'`);
    await board.run(String.raw`printf '\357\273\277/etc/own \r\n# /etc/version\r\n/' >/etc/bramble/copied-paths`);
    expect(await board.run("/usr/lib/bramble-image/copy-settings A B")).toBe("");
    expect(bootsIn(await startTrial())).toEqual(["B on trial"]);

    expect(await board.run("cat /etc/version")).toBe("good");
    for (const path of kept) expect(await board.run(`cat '${path}'`), path).toBe("mine");
    expect(await board.run("cat /root/.profile")).toBe("the system's");
    expect(await board.run(`${slots} set-state A bad`)).toContain("its way back");
    expect(await board.run(`${slots} set-state B good; ${slots} give-up late`)).toContain("not on trial");
    await board.run("echo newer >/var/lib/app/db; touch /var/lib/package/state");
    expect(bootsIn(await board.reboot())).toEqual(["B"]);

    expect(bootsIn(await startTrial("A"))).toEqual(["A on trial"]);
    expect(await board.run("cat /etc/version /var/lib/app/db")).toBe("mine\nnewer");
    expect(await board.run("ls /var/lib")).not.toContain("package");
  });

  it("returns after two tries from a system whose kernel panics, and tries it no more", async () => {
    await fillSlotB("panicking");
    await powerOn();
    const shown = await startTrial();
    expect(bootsIn(shown)).toEqual(["B on trial", "B on trial", "A"]);
    expect(shown.match(/ Kernel panic - not syncing/g)?.length).toBeGreaterThanOrEqual(2);
    expect(await board.run(`${slots} show; ${slots} get-primary; ${slots} get-state B`)).toBe("A open\nA\nbad");
    expect(bootsIn(await board.reboot())).toEqual(["A"]);
  });

  it("returns from a slot without a kernel", async () => {
    await powerOn();
    expect(bootsIn(await startTrial())).toEqual(["B on trial", "B on trial", "A"]);
  });

  it("returns at the deadline from a system that nothing confirms, and takes no confirmation after it", async () => {
    await fillSlotB("hasty");
    await powerOn();
    await startTrial();
    await board.run("until [ -L /dev/bramble/verdict ]; do sleep 1; done");
    expect(await board.run(`${slots} set-state B good`)).toContain("was given up");
    expect(bootsIn(await board.booted())).toEqual(["A"]);
    expect(await board.run(`${slots} show; cat /data/slots/cause`)).toMatch(/^A failed\nthe system was not confirmed/);
  });

  it("does not reboot a confirmed system at the deadline", async () => {
    await fillSlotB("good");
    await powerOn();
    await startTrial();
    await board.run(`${slots} set-state B good; ${slots} set-primary A`);
    // Ends the guard's wait, and waits for the guard's end.
    expect(
      await board.run("kill $(pidof sleep); while grep -qs guard-tria[l] /proc/[0-9]*/cmdline; do sleep 1; done"),
    ).not.toContain("returning");
    expect(await board.run(`${slots} show`)).toBe("B open");
  });

  it.each([0, 1] as const)("takes no harm from damage to copy %i of its counter, and repairs it", async (copy) => {
    await fillSlotB("good");
    await powerOn();
    await board.run(`${slots} set-primary B`);
    await board.cutPower();
    await overwrite(counterOffsetsBytes[copy], Buffer.alloc(512, 0xa5));
    expect(bootsIn(await powerOn())).toEqual(["B on trial"]);
    expect(await counterCopy(0)).toEqual(await counterCopy(1));
    // While the system runs, and so that only the checksum tells.
    await board.run(`printf B | dd of=/dev/bramble/disk bs=1 seek=${counterOffsetsBytes[copy] + 17} conv=fsync`);
    expect(await board.run(`${slots} show; ${slots} set-state B good; ${slots} show`)).toBe("A open\nB none");
    await board.cutPower();
    await overwrite(counterOffsetsBytes[copy] + 17, Buffer.from("A"));
    expect(bootsIn(await powerOn())).toEqual(["B"]);
    expect(await counterCopy(0)).toEqual(await counterCopy(1));
  });

  it.each([0, 1] as const)(
    "is upgraded although the sectors of copy %i can be neither read nor written",
    async (copy) => {
      await fillSlotB("good");
      const rule = (event: string) =>
        `[inject-error]\nevent = "${event}"\nerrno = "5"\nsector = "${counterOffsetsBytes[copy] / 512}"\n`;
      writeFileSync(at("faults"), rule("read_aio") + rule("write_aio"));
      await powerOn([
        "-bios",
        uBoot,
        "-drive",
        `file=blkdebug:${at("faults")}:${card},if=virtio,format=raw,werror=report`,
      ]);
      expect(bootsIn(await startTrial())).toEqual(["B on trial"]);
      await board.run(`${slots} set-state B good`);
      expect(bootsIn(await board.reboot())).toEqual(["B"]);
      expect(await counterCopy(copy)).toEqual(Buffer.alloc(4096));
    },
  );

  it("boots through noise on the serial line, with the device tree prepared as a Pi's is", async () => {
    await runCommand([
      "qemu-system-aarch64",
      ...machine,
      "-nic",
      "none",
      "-bios",
      uBoot,
      "-machine",
      `dumpdtb=${at("tree")}`,
    ]);
    await forbidPrompt(at("tree"), log);
    await runCommand(["fdtput", "--type", "s", at("tree"), "/chosen", "bootargs", "from=firmware"]);
    board = new TinyBoard([...machine, "-bios", uBoot, "-dtb", at("tree"), ...drive], log);
    board.type("# $GPGGA\n".repeat(50));
    // Nothing is typed afterwards: QEMU's serial line may take no more input once the noise has filled its buffer.
    expect(await board.booted()).toMatch(/^arguments: from=firmware console=.* rauc.slot=A *$/m);
  });
});

describe("a card with one slot", () => {
  it("is started by UEFI, and keeps its changes", async () => {
    const generic = readRecipe("generic-arm64");
    const partitions = { ...generic.partitions, rootMib: 64, dataMib: 96 };
    await build("generic", { ...generic, consoles: virt.consoles, commandLine: ["quiet"], partitions });
    await runCommand(["cp", "--sparse=always", at("generic/image"), card]);
    await powerOn(["-bios", "/usr/share/qemu-efi-aarch64/QEMU_EFI.fd", ...drive]);
    await board.run("echo mine >/etc/version");
    await board.reboot();
    expect(await board.run("cat /etc/version /data/changes/etc/version /system/etc/version")).toBe(
      "mine\nmine\ngeneric",
    );
  });
});

const drive = ["-drive", `file=${card},if=virtio,format=raw`];

function build(name: string, from: Recipe, change?: (root: string) => void): Promise<void> {
  return makeTinyCard(from, at(name), change);
}

function fillSlotB(name: string): Promise<void> {
  return writeSlotB(recipe, at(name), card);
}

function powerOn(options = ["-bios", uBoot, ...drive]): Promise<string> {
  board = new TinyBoard([...machine, ...options], log);
  return board.booted();
}

async function startTrial(slot = "B"): Promise<string> {
  await board.run(`${slots} set-primary ${slot}`);
  return board.reboot();
}

async function overwrite(offsetBytes: number, bytes: Buffer): Promise<void> {
  await using file = await open(card, "r+");
  await file.write(bytes, 0, bytes.length, offsetBytes);
}

async function counterCopy(copy: 0 | 1): Promise<Buffer> {
  await using file = await open(card);
  return (await file.read(Buffer.alloc(4096), 0, 4096, counterOffsetsBytes[copy])).buffer;
}
