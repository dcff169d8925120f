/** What release 0.8.0 stored in order to go back: the data from before image updates, and a project's previous files. */

import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { assert, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { KeptRecords } from "#capabilities/volumes/board/kept/kept-records.ts";
import { migrateState } from "#migrations/migrate-state.ts";
import { declaredFeatures } from "#previous-release/contract/declared-features.ts";
import { type AgentBench, agentBench } from "#test/support/agent/agent-bench.ts";
import { testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { askVoter, format5, loadSliceObjects, sliceOn, unpackFixture } from "./stored-fleet.ts";

const { format, text } = format5;

describe("the data from before an image update", () => {
  const volumes = {
    ledger: "pvc-e012c884-cf3b-49da-acb0-91e290ea56ad",
    scales: "pvc-d3d630c2-53f0-46a5-ab65-e46ead163a04",
  };
  type Name = keyof typeof volumes;
  const formerImage = (name: Name) => `10.99.0.250:5000/barn/${name}:1.0.0`;
  const readRows = (directory: string) => readFileSync(join(directory, "rows"), "utf8");
  let b2: string;
  let disk: string;

  beforeEach(() => {
    b2 = join(unpackFixture(format, "second-board.tar.gz"), "b2");
    disk = join(b2, "volumes");
    // A record names its directories' inodes, which an archive cannot keep.
    const path = join(disk, ".updates.json");
    const records: { volumes: { name: string; inode: string }[] }[] = JSON.parse(readFileSync(path, "utf8"));
    for (const volume of records.flatMap((record) => record.volumes))
      volume.inode = String(statSync(join(disk, volume.name), { bigint: true }).ino);
    writeFileSync(path, JSON.stringify(records));
  });

  /** Starts today's agent on the stored volumes, with the pod that an undo would make. */
  async function startUndonePod(name: Name): Promise<AgentBench> {
    const pods = Array.from((await sliceOn(b2)).pods.values());
    const pod = pods.find(({ metadata }) => metadata.name.startsWith(name));
    assert(pod !== undefined, "the slice has the updated pod");
    const containers = [
      { name: "main", image: formerImage(name), volumeMounts: [{ name: "data", mountPath: "/data" }] },
    ];
    const claim = { name: "data", persistentVolumeClaim: { claimName: name } };
    const undone = {
      ...pod,
      metadata: { ...pod.metadata, name: "undone", uid: "undone", annotations: {} },
      spec: { nodeName: "b2", containers, volumes: [claim] },
      status: {},
    };
    const others = (await loadSliceObjects(b2)).filter(({ kind }) => /^(Node|PersistentVolume)/.test(kind));
    const bench = await agentBench({ images: [formerImage(name)] });
    onTestFinished(() => bench.board.remove());
    bench.board.options = { node: "b2", dataDir: b2 };
    bench.board.voter.put(...others, undone);
    await bench.board.startAgent();
    bench.board.voter.connect();
    await bench.settled("undone", "Running");
    return bench;
  }

  it.each([
    ["ledger", "kept"],
    ["scales", "trial"],
  ] as const)("of %s has a record in the state %s, which leads to it", async (name, state) => {
    const directories = testDirectories(disk);
    const record = (await KeptRecords.open(directories)).find(volumes[name]);
    expect(record).toMatchObject({ state, workload: `deployments/${name}`, from: { main: formerImage(name) } });
    await directories.trash.read(disk);
    const entries = directories.trash.entries.filter(({ id }) => id === record?.volumes[0]?.entry);
    expect(entries.map(({ note, path }) => [note.update, readRows(path)])).toEqual([[record?.update, text]]);
  });

  it("is in the trash beside the single files that were replaced since", async () => {
    const { trash } = testDirectories(disk);
    await trash.read(disk);
    const files = trash.entriesAndFiles.filter(({ note }) => note.file !== undefined);
    expect(files.map(({ id, note, path }) => [id, note.file?.path, readFileSync(path, "utf8")])).toEqual([
      ["11c3135e", "rows", text],
      ["8ad4fe39", "rows", text],
    ]);
  });

  it("is offered at an undo if the update was Ready, and the volume stays as it is", async () => {
    const { board } = await startUndonePod("ledger");
    expect(readRows(join(disk, volumes.ledger))).toBe("migrated\n");
    await expect
      .poll(() => board.voter.eventMessages)
      .toContainEqual(expect.stringContaining("trash restore a2257f37"));
  });

  it("outlasts an undo during the trial, and so does the update's data", async () => {
    const { board } = await startUndonePod("scales");
    const trashed = board.agent.claims.directories.trash.entries.filter(({ note }) => note.name === volumes.scales);
    const directories = [join(disk, volumes.scales), ...trashed.map(({ path }) => path)];
    expect(directories.map(readRows).sort()).toEqual([text, "migrated\n"]);
  });
});

it("a Compose project returns to its previous file, and keeps the value from its .env", () =>
  askVoter(unpackFixture(format, "data.tar.gz"), async (client, state) => {
    const namespace = "wiki";
    async function readEdition(): Promise<string | undefined> {
      const { spec } = await client.get(deploymentResource, { namespace, name: "wiki" });
      return spec.template.spec.containers[0]?.env?.find(({ name }) => name === "EDITION")?.value;
    }
    expect(await readEdition()).toBe("second");
    for (const { metadata } of (await client.list(nodeResource)).items)
      await client.mergePatchStatus(nodeResource, metadata, { status: { declaredFeatures } });
    await migrateState(state, new AbortController().signal);
    const readFile = async (name = "") =>
      atob((await client.get(secretResource, { namespace, name })).data?.["compose.yaml"] ?? "");
    const { files } = (await client.get(projectResource, { namespace, name: "wiki" })).spec;
    const actions = { connect: async () => connectionTo(client.transport) };
    const undone = await brambleCommand("rollout undo app/wiki -n wiki", { actions });
    expect(undone.code, undone.err).toBe(0);
    expect(await readFile("wiki-compose-file")).toContain("EDITION: first");
    const values = await client.get(secretResource, { namespace, name: "wiki-environment" });
    expect(values.data).toEqual({ EDITION: btoa("first"), PASSWORD: btoa("not-a-real-one") });
    expect(await readFile(files), "the first revision keeps the newer file").toContain("EDITION: second");
  }));
