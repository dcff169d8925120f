import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { LevelStateBackend } from "#platform/level/level-state-backend.ts";
import { StateMachine } from "#store/state-machine.ts";
import { bootstrapFromSnapshot } from "./bootstrap-from-snapshot.ts";
import type { VoterId } from "./ports.ts";

it("a restore of a snapshot gets a far higher revision than a recovery from the same state", async () => {
  const root = await mkdtemp(join(tmpdir(), "bramble-bootstrap-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const machine = await StateMachine.open(await LevelStateBackend.open(join(root, "source")));
  machine.apply(1, 1, { type: "txn", txn: { compares: [], mutations: [{ type: "put", key: "/a", value: "1" }] } });
  const { bytes: snapshot } = await machine.dump();
  await machine.close();
  const bootstrap = async (isRecovery: boolean) =>
    bootstrapFromSnapshot({
      disk: await FileDisk.open(join(root, `raft-${isRecovery}`)),
      stateBackend: await LevelStateBackend.open(join(root, `state-${isRecovery}`)),
      snapshot,
      isRecovery,
      term: 1,
      member: { id: "b1.00000001" as VoterId, node: "b1", address: "b1:8883" },
      change: async () => [{ type: "put", key: "/b", value: "1" }],
    });
  const recovered = await bootstrap(true);
  expect(recovered).toBeGreaterThan(100_000_000);
  expect(await bootstrap(false)).toBeGreaterThan(9 * recovered);
});
