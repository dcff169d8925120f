/**
 * A board that boots in seconds: the real boot loader, kernel, initramfs and scripts, and a root of busybox alone, whose shell
 * the test types into over the serial line.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Duplex } from "node:stream";
import { runLongCommand } from "#platform/host/run-command.ts";
import { assembleImage } from "#scripts/image/assemble-image.ts";
import { kernelOf } from "#scripts/image/kernel-files.ts";
import { layoutOf } from "#scripts/image/layout.ts";
import { makePartitions } from "#scripts/image/make-partitions.ts";
import type { Recipe } from "#scripts/image/recipe.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { unpackDebian } from "./unpack-debian.ts";

/** U-Boot needs a minute of processor time to read the kernel from an emulated Pi's card. */
const stepMs = 1_800_000;
const greeting = "tiny system is up";

/** Makes the recipe's card with a tiny root, which `change` may alter. Leaves `image` and `root.part` in `work`. */
export async function makeTinyCard(recipe: Recipe, work: string, change = (_root: string) => {}): Promise<void> {
  const root = join(work, "root");
  const log = join(work, "programs.log");
  mkdirSync(work, { recursive: true });
  makeTinyRoot(await unpackDebian(recipe, log), root);
  writeFileSync(join(root, "etc/version"), `${basename(work)}\n`);
  change(root);
  const files = await makePartitions(recipe, "1.0.0", { root, work, log });
  await assembleImage(recipe, layoutOf(recipe), files, join(work, "image"), log);
}

/** Writes the system that `makeTinyCard` left in `work` to slot B of `card`, as RAUC does. */
export async function writeSlotB(recipe: Recipe, work: string, card: string): Promise<void> {
  const offsetBytes = layoutOf(recipe).partitions.find(({ role }) => role === "spare")?.offsetBytes;
  const how = ["bs=1M", `seek=${offsetBytes}`, "oflag=seek_bytes", "conv=notrunc,sparse"];
  await runLongCommand(["dd", `if=${join(work, "root.part")}`, `of=${card}`, ...how]);
}

function makeTinyRoot(debianRoot: string, root: string): void {
  const { image, modules } = kernelOf(debianRoot);
  const [release = ""] = readdirSync(dirname(modules));
  for (const directory of "bin boot data dev etc/systemd proc root sbin system usr/lib/modules var/lib".split(" "))
    mkdirSync(join(root, directory), { recursive: true });
  cpSync(join(debianRoot, "usr/bin/busybox"), join(root, "bin/busybox"));
  cpSync(image, join(root, "boot", `vmlinuz-${release}`));
  // For the initramfs and the boot partition only.
  symlinkSync(modules, join(root, "usr/lib/modules", release));
  for (const name of [`linux-image-${release}`, "raspi-firmware", "systemd", "u-boot"])
    symlinkSync(join(debianRoot, "usr/lib", name), join(root, "usr/lib", name));
  writeFileSync(join(root, "root/.profile"), "the system's\n");
  const init = [
    "#!/bin/busybox sh",
    "stty -echo",
    'echo "arguments: $(cat /proc/cmdline)"',
    `echo ${greeting}`,
    'while read -r line; do eval "$line" </dev/null; done',
  ];
  writeFileSync(join(root, "sbin/init"), `${init.join("\n")}\n`, { mode: 0o755 });
}

export class TinyBoard {
  readonly #emulator: ChildProcessWithoutNullStreams;
  readonly #secondLine: Duplex;
  readonly #ended: Promise<unknown>;
  #unread = "";

  /**
   * `options` are QEMU's, with the machine, the firmware and the disk. It has no network. File descriptor 3 is
   * a socket for a second serial line.
   */
  constructor(options: readonly string[], log: string) {
    this.#emulator = spawn("qemu-system-aarch64", ["-nic", "none", ...options], {
      stdio: ["pipe", "pipe", "pipe", "pipe"],
    });
    this.#secondLine = (this.#emulator.stdio[3] as Duplex).on("error", () => {});
    this.#ended = once(this.#emulator, "exit");
    for (const stream of [this.#emulator.stdout, this.#emulator.stderr, this.#secondLine]) {
      stream.setEncoding("latin1").on("data", (text: string) => {
        appendFileSync(log, text);
        this.#unread += text.replaceAll("\r", "");
      });
    }
  }

  /** Waits for the next system that comes up, and returns the console's text until then. */
  booted(): Promise<string> {
    return this.until(greeting);
  }

  /** Returns what a line of shell printed. */
  async run(line: string): Promise<string> {
    this.type(`echo begin-of-answer; ${line}; echo end-of-answer\n`);
    await this.until("begin-of-answer");
    return (await this.until("end-of-answer")).trim();
  }

  /** Returns what the console showed until the next system came up. */
  reboot(): Promise<string> {
    this.type("sync; reboot -f\n");
    return this.booted();
  }

  type(text: string): void {
    this.#emulator.stdin.write(text);
  }

  typeOnSecondLine(text: string): void {
    this.#secondLine.write(text);
  }

  async until(text: string): Promise<string> {
    await waitUntil(`the console shows "${text}"`, stepMs, async () => this.#unread.includes(text), 100);
    const index = this.#unread.indexOf(text);
    const before = this.#unread.slice(0, index);
    this.#unread = this.#unread.slice(index + text.length);
    return before;
  }

  async cutPower(): Promise<void> {
    this.#emulator.kill("SIGKILL");
    await this.#ended;
  }
}
