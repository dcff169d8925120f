/**
 * A board that boots in seconds: the real boot loader, kernel, initramfs and scripts, and a root of busybox alone, whose shell
 * the test types into over the serial line.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { kernelOf } from "../../scripts/image/make-root.ts";
import { waitUntil } from "../lab/wait-until.ts";
import { machine } from "./virtual-board.ts";

const stepMs = 300_000;
const greeting = "tiny system is up";

/** Takes the kernel and busybox from `debianRoot`. */
export function makeTinyRoot(debianRoot: string, root: string): void {
  const { image, modules } = kernelOf(debianRoot);
  const [release = ""] = readdirSync(dirname(modules));
  for (const directory of "bin boot data dev etc/systemd proc root sbin system usr/lib/modules var/lib".split(" "))
    mkdirSync(join(root, directory), { recursive: true });
  cpSync(join(debianRoot, "bin/busybox"), join(root, "bin/busybox"));
  cpSync(image, join(root, "boot", `vmlinuz-${release}`));
  // For the initramfs only.
  symlinkSync(modules, join(root, "usr/lib/modules", release));
  writeFileSync(join(root, "root/.profile"), "the system's\n");
  const init = `#!/bin/busybox sh\nstty -echo\necho ${greeting}\nwhile read -r line; do eval "$line" </dev/null; done\n`;
  writeFileSync(join(root, "sbin/init"), init, { mode: 0o755 });
}

export class TinyBoard {
  readonly #emulator: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<unknown>;
  #unread = "";

  /** `options` are QEMU's, with the firmware and the disk. It has no network. */
  constructor(options: readonly string[], log: string) {
    this.#emulator = spawn("qemu-system-aarch64", [...machine, "-nic", "none", ...options]);
    this.#ended = once(this.#emulator, "exit");
    for (const stream of [this.#emulator.stdout, this.#emulator.stderr]) {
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

  async until(text: string): Promise<string> {
    await waitUntil(`the console shows "${text}"`, stepMs, async () => this.#unread.includes(text), 20);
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
