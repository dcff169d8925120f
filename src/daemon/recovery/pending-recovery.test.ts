/** A power cut during a recovery leaves the former voter or the recovered one, and never a mix. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { createFleetAuthority } from "#platform/pki/fleet-authority.ts";
import type { VoterId } from "#replication/ports.ts";
import { foundingFiles } from "../commands/founding-files.ts";
import { completeRecovery, listRemainingSteps, recoveryDirectory, savePendingRecovery } from "./pending-recovery.ts";

const formerId = "b2.0000000a" as VoterId;
const pending = { formerId, voterId: "b2.0000000b", certificatePem: "recovered" };
const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
const founder = { fleet: "home", node: "b2", address: "127.0.0.1", ports, podCidr: "10.42.0.0/16", bootstrap: true };
const files = await foundingFiles({ ...founder, voterId: formerId }, await createFleetAuthority("home"));
const parts = ["raft", "state"];

async function writeParts(path: string, text: string): Promise<void> {
  for (const part of parts) {
    await mkdir(join(path, part), { recursive: true });
    await writeFile(join(path, part, "0000000001.segment"), text);
  }
}

function readParts(path: string): Promise<string[]> {
  return Promise.all(parts.map((part) => readFile(join(path, part, "0000000001.segment"), "utf8")));
}

async function stageRecovery(): Promise<FleetDirectory> {
  const directory = new FleetDirectory(await mkdtemp(join(tmpdir(), "bramble-recovery-")));
  onTestFinished(() => rm(directory.path, { recursive: true }));
  await directory.write(files);
  await writeParts(directory.path, "former");
  await writeParts(recoveryDirectory(directory), "recovered");
  return directory;
}

it("a cut before the commit leaves the former voter", async () => {
  const directory = await stageRecovery();
  await completeRecovery(directory, 0);
  expect(await readParts(directory.path)).toEqual(["former", "former"]);
  expect((await directory.readIdentity()).voterId).toBe(formerId);
  expect(existsSync(recoveryDirectory(directory))).toBe(false);
});

it.each([0, 1, 2, 3, 4])("a cut after the commit and %i steps gives the recovered voter", async (count) => {
  const directory = await stageRecovery();
  await savePendingRecovery(directory, pending);
  const steps = await listRemainingSteps(directory, 0);
  expect(steps).toHaveLength(4);
  for (const step of steps.slice(0, count)) await step();

  await completeRecovery(directory, 1);
  expect(await readParts(directory.path)).toEqual(["recovered", "recovered"]);
  expect(await directory.readIdentity()).toMatchObject({ voterId: pending.voterId, bootstrap: false });
  expect((await directory.readPki()).certificatePem).toBe("recovered");
  const aside = await readdir(join(directory.path, "quarantine"));
  expect(await Promise.all(aside.map((name) => readParts(join(directory.path, "quarantine", name))))).toEqual([
    ["former", "former"],
  ]);
  expect(existsSync(recoveryDirectory(directory))).toBe(false);
});
