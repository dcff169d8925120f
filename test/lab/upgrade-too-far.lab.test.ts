/**
 * The owner of a fleet of 0.8.0 leaves a release out.
 *
 * @module-tag long
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { containersOn, podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { makeBuild, ownBuild, programOf } from "./lab-builds.ts";
import { writeProgram } from "./lab-package.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-too-far";
const commit = "b857c232";
const scratch = mkdtempSync(join(tmpdir(), "too-far-"));
const release = join(scratch, "release");
let lab: Lab;
let old: string;

const local = (build: string, line: string) => runLongCommand([programOf(build), ...line.split(" ")]);
const bramble = (build: string, line: string) => local(build, `${line} --kubeconfig ${lab.kubeconfig}`);

beforeAll(async () => {
  await removeLab(name);
  old = await makeBuild(commit);
  const builds = { b1: commit, b2: commit };
  const packaged = { version: "0.8.0", trialSeconds: 32 };
  lab = await upLab({
    name,
    boards: 2,
    voters: 1,
    bramble: true,
    builds,
    package: packaged,
    systems: [],
    say: () => {},
  });
  await lab.kubectl(["apply", "-f", join(import.meta.dirname, "../../config/samples/hello-daemonset.yaml")]);
  await podsOn(lab, "hello", ["b1", "b2"]);
  mkdirSync(release);
  writeProgram(join(release, `bramble-linux-${process.arch}`), "99.0.0");
  await local(old, `release keygen ${scratch}/farm`);
  await local(old, `release sign ${release} --key ${scratch}/farm.key --as 99.0.0`);
  await bramble(old, `upgrade trust ${scratch}/farm.pub`);
}, 900_000);
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true });
});

it("this release's command refuses", async () => {
  await expect(bramble(ownBuild, `upgrade --to ${release}`)).rejects.toThrow("Upgrade the fleet to 0.9.0 first");
});

it("with the old command, the first board goes back by itself, says why, and keeps its containers", async () => {
  const running = await containersOn(lab, "b2");
  await expect(bramble(old, `upgrade --to ${release}`)).rejects.toThrow(
    /b2: 99.0.0 was undone, and 0.8.0 runs again: .*upgrade the fleet to 0.9.0 first/,
  );
  expect(await containersOn(lab, "b2")).toEqual(running);
}, 600_000);
