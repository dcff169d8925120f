/** The two slots of a board image's card (docs/design/system-slots.md). */

import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { readFile, rm, statfs } from "node:fs/promises";
import { uptime } from "node:os";
import { OperationalError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import type { DataPath } from "../board/data-paths.ts";
import type { FoundSlots, Installed, Slots } from "../board/ports.ts";
import type { ReleaseFile } from "../contract/release-list.ts";
import { SlotOverlays } from "./slot-overlays.ts";
import { checkBundle, installBundle, stopRauc } from "./system-bundle.ts";
import { descriptionPath, type SystemDescription, systemDescription } from "./system-files.ts";
import {
  bootCounter,
  deriveInstalledVersions,
  otherSlot,
  type SlotName,
  type SlotRecord,
  slotName,
  slotRecord,
} from "./system-state.ts";

const scripts = "/usr/lib/bramble-image";
const slotsScript = `${scripts}/slots`;
const directory = "/data/slots";
const recordPath = `${directory}/record.json`;
const causePath = `${directory}/cause`;
/** While this file exists, the script `slots` adds a line for each start of Bramble's service, and goes back at the third. */
const startsPath = `${directory}/starts`;
/** The link to the booted slot. The initramfs creates it. */
const bootedLink = "/dev/bramble/booted";
const deadlinePath = "/dev/bramble/deadline";
/** Space for the copied settings, and for the files that a first boot writes. */
const overlayBytes = 32 * 1024 * 1024;

export function findSystemSlots(): FoundSlots {
  if (!existsSync("/etc/bramble-image"))
    return { unavailable: "the board does not run a Bramble image: upgrade its system with the system's own tools" };
  if (!existsSync(bootedLink)) {
    return {
      unavailable:
        "the card has one slot for a system: flash a newer image (those for the Pi 3, 4 and Zero 2 W have two), or upgrade only the program",
    };
  }
  const system = systemDescription.parse(JSON.parse(readFileSync(descriptionPath, "utf8")));
  return { slots: new SystemSlots(system, slotName.parse(readlinkSync(bootedLink))), compatible: system.compatible };
}

class SystemSlots implements Slots {
  readonly #system: SystemDescription;
  readonly #booted: SlotName;
  readonly #other: SlotName;
  readonly #overlays: SlotOverlays;
  /** Caches the boot counter: `read` runs twice a second in an upgrade, and the script starts a dozen processes. */
  #shown: string | undefined;

  constructor(system: SystemDescription, booted: SlotName) {
    this.#system = system;
    this.#booted = booted;
    this.#other = otherSlot(booted);
    this.#overlays = new SlotOverlays(booted);
  }

  async read(): Promise<Installed> {
    const limitMs = Number(await readTrimmedFile(deadlinePath)) * 1_000;
    this.#shown ??= await runLongCommand([slotsScript, "show"]);
    return deriveInstalledVersions({
      running: this.#system.version,
      booted: this.#booted,
      bootId: await bootId(),
      ...(limitMs > 0 && { time: { elapsedMs: uptime() * 1_000, limitMs } }),
      counter: bootCounter.parse(this.#shown.trim().split(" ")),
      record: await readRecord(),
      cause: await readTrimmedFile(causePath),
    });
  }

  /** Returns the needed and the free bytes for the overlay. The system itself has its own partition. */
  async measureSpace(): Promise<{ readonly needed: number; readonly free: number }> {
    const { bavail, bsize } = await statfs(directory);
    return { needed: overlayBytes, free: bavail * bsize };
  }

  findObstacle(paths: readonly DataPath[]): Promise<string | undefined> {
    return this.#overlays.findObstacle(paths);
  }

  /** Installs the system into the other slot. Throws `TerminalError` if it can never run on this board. */
  async stage(version: string, file: ReleaseFile, path: string, signal: AbortSignal): Promise<void> {
    const { returned } = await this.#readOutsideTrial();
    const certificate = await checkBundle(path, file, { compatible: this.#system.compatible, version }, signal);
    // An earlier process may have left a RAUC installation running.
    await stopRauc();
    await this.endWatch();
    await writeRecord({ returned });
    await this.#changeBootCounter(slotsScript, "set-state", this.#other, "bad");
    await this.#overlays.clearOtherOverlay();
    await installBundle(path, certificate, signal);
    await writeRecord({ returned, staged: { slot: this.#other, version } });
  }

  async start(version: string, note: string): Promise<void> {
    if (version === this.#system.version) return;
    const { running, staged, previous } = await this.#readOutsideTrial();
    if (version !== staged && version !== previous)
      throw new OperationalError(`the system ${version} is not on this card`);
    await runLongCommand([`${scripts}/copy-settings`, this.#booted, this.#other]);
    // Keep this order, so that after a power cut an earlier failure is not mistaken for a failure of this trial.
    await this.#changeBootCounter(slotsScript, "set-primary", this.#booted);
    await rm(causePath, { force: true });
    await writeRecord({ started: { slot: this.#other, version, note, previous: running, bootId: await bootId() } });
    await this.#changeBootCounter(slotsScript, "set-primary", this.#other);
    await reboot();
  }

  /** Confirms through RAUC, so that a system with a broken RAUC is rolled back: no upgrade could replace it. */
  async confirmTrial(): Promise<void> {
    if ((await this.read()).trial === undefined) return;
    await this.#changeBootCounter("rauc", "status", "mark-good");
    await stopRauc();
  }

  async abortTrial(cause: string): Promise<void> {
    if ((await this.read()).trial === undefined) return;
    await this.#changeBootCounter(slotsScript, "give-up", cause);
    await reboot();
  }

  async beginWatch(): Promise<void> {
    if (!existsSync(startsPath)) await writeDurably(startsPath, "");
  }

  async endWatch(): Promise<void> {
    if (!existsSync(startsPath)) return;
    await rm(startsPath);
    await syncDirectory(directory);
  }

  async #readOutsideTrial(): Promise<Installed> {
    const installed = await this.read();
    if (installed.trial !== undefined) throw new OperationalError(`the system ${installed.running} is still on trial`);
    return installed;
  }

  /** Runs the command without the usual 30-second timeout: a flush can take longer on a busy card. */
  async #changeBootCounter(...command: [string, ...string[]]): Promise<void> {
    try {
      await runLongCommand(command);
    } finally {
      this.#shown = undefined;
    }
  }
}

async function reboot(): Promise<void> {
  await runLongCommand(["systemctl", "reboot"]);
}

/** Reads the slot record. A damaged one counts as empty, so the other slot is rewritten before it is used. */
async function readRecord(): Promise<SlotRecord> {
  return jsonAs(slotRecord, await readTrimmedFile(recordPath)) ?? {};
}

function writeRecord(record: SlotRecord): Promise<void> {
  return writeDurably(recordPath, JSON.stringify(record));
}

function bootId(): Promise<string> {
  return readTrimmedFile("/proc/sys/kernel/random/boot_id");
}

/** Returns the file's text, or "" if the file does not exist. */
async function readTrimmedFile(path: string): Promise<string> {
  return existsSync(path) ? (await readFile(path, "utf8")).trim() : "";
}
