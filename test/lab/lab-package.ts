/** Boards of a lab that can upgrade themselves, and releases for them. Each program is a build under the given version. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ownBuild, programOf, starterOf } from "./lab-builds.ts";
import { boardPaths } from "./lab-names.ts";

export interface LabPackage {
  readonly version: string;
  readonly trialSeconds: number;
}

/** `beforeRun` is a line of shell that the program runs before it becomes a board. */
export function writeProgram(path: string, version: string, beforeRun = ":", build = ownBuild): void {
  const lines = [
    `[ "$1" != run ] || { ${beforeRun}; }`,
    `BRAMBLE_BUILD_VERSION=${version} exec ${programOf(build)} "$@"`,
  ];
  writeScript(path, lines);
}

/** As the Debian package does: the board's `bramble` is the starter, which chooses the version. */
export function installPackage(lab: string, board: string, build: string, { version, trialSeconds }: LabPackage): void {
  const { directory, program } = boardPaths(lab, board);
  const packaged = join(directory, "package");
  mkdirSync(packaged, { recursive: true });
  writeFileSync(join(packaged, "version"), version);
  writeProgram(join(packaged, "bramble"), version, undefined, build);
  writeScript(program, [
    `export BRAMBLE_SUPERVISOR=other BRAMBLE_TRIAL_SECONDS=${trialSeconds}`,
    `BRAMBLE_PACKAGE_DIR=${packaged} BRAMBLE_PROGRAM_DIR=${join(directory, "versions")} exec ${starterOf(build)} "$@"`,
  ]);
}

function writeScript(path: string, lines: readonly string[]): void {
  writeFileSync(path, ["#!/bin/sh", ...lines, ""].join("\n"), { mode: 0o755 });
}
