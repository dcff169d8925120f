/** The real starter and slots in a directory, with shell scripts as the program's versions. */
import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ReleaseFile } from "#capabilities/upgrades/contract/release-list.ts";
import { ProgramSlots } from "#capabilities/upgrades/linux/program-slots.ts";

const starter = join(import.meta.dirname, "../../../../../packaging/starter");

/** A script that prints its version only if the file is complete. `onRun` is shell code for `bramble run`. */
export function programText(version: string, onRun = ":", paddingBytes = 0): string {
  return `#!/bin/sh\n#${"-".repeat(paddingBytes)}\necho bramble ${version}\n[ "$1" != run ] || { ${onRun}; }\n`;
}

export function listed(text: string): ReleaseFile {
  const sha256 = createHash("sha256").update(text).digest("hex");
  return { name: "bramble-linux-x64", kind: "program", size: text.length, sha256 };
}

export class StartedBoard {
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** How often the program has asked for a restart. */
  restarts = 0;
  running = "";
  readonly #scratch: string;
  readonly #packageDirectory: string;

  /** `disk` gets the versions, and `scratch` the package and downloads. */
  constructor(scratch: string, disk = scratch) {
    this.#scratch = scratch;
    this.#packageDirectory = join(scratch, "package");
    this.directory = join(disk, "programs");
    this.env = {
      PATH: process.env["PATH"],
      BRAMBLE_PACKAGE_DIR: this.#packageDirectory,
      BRAMBLE_PROGRAM_DIR: this.directory,
      BRAMBLE_SUPERVISOR: "other",
    };
  }

  get slots(): ProgramSlots {
    const { directory, running } = this;
    const restart = async () => {
      this.restarts += 1;
    };
    return new ProgramSlots({ directory, packageDirectory: this.#packageDirectory, running, trialMs: 80_000, restart });
  }

  installPackage(version: string): void {
    mkdirSync(this.#packageDirectory, { recursive: true });
    writeFileSync(join(this.#packageDirectory, "bramble"), programText(version), { mode: 0o755 });
    writeFileSync(join(this.#packageDirectory, "version"), `${version}\n`);
  }

  stage(version: string, text = programText(version), file = listed(text)): Promise<void> {
    const path = join(this.#scratch, "download");
    writeFileSync(path, text);
    return this.slots.stage(version, file, path, new AbortController().signal);
  }

  /** Starts the service with `prefix` before its command. Resolves with the version that ran, however it ended. */
  async run(...prefix: string[]): Promise<string> {
    this.running = await this.#runAndReadVersion([...prefix, starter, "run"]);
    return this.running;
  }

  /** The version that runs when a user types the command in a shell. */
  typed(): Promise<string> {
    return this.#runAndReadVersion([starter, "version"]);
  }

  async upgrade(version: string): Promise<void> {
    await this.stage(version);
    await this.slots.start(version, "");
    await this.run();
    await this.slots.confirmTrial();
  }

  #runAndReadVersion([program = "", ...words]: readonly string[]): Promise<string> {
    return new Promise((resolve) =>
      execFile(program, words, { env: this.env }, (_, stdout) => resolve(stdout.replace("bramble", "").trim())),
    );
  }
}
