/** The fleets of all formats are migrated, also if the power fails meanwhile. Data of a newer format is refused. */

import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { decodeSnapshotFile, encodeSnapshotFile } from "#apiserver/operations/snapshot-file.ts";
import { objectsOfNamespace } from "#apiserver/operations/snapshot-objects.ts";
import { decodeObject, splitStoredLines } from "#apiserver/storage/object-codec.ts";
import { appliedAnnotation } from "#capabilities/rollouts/contract/projects/membership.ts";
import { saveTrustedKeys } from "#capabilities/upgrades/linux/trusted-keys.ts";
import { resetBoard } from "#daemon/commands/reset.ts";
import { restoreFleet } from "#daemon/commands/restore.ts";
import { currentFormat, formatFile, formatKey } from "#migrations/contract/format.ts";
import { type MigratedState, migrateState } from "#migrations/migrate-state.ts";
import { diskMigration } from "#migrations/migration-part.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { declaredFeatures } from "#previous-release/contract/declared-features.ts";
import type { Loose } from "../support/apiserver/test-api.ts";
import { askVoter, fixtures, unpackFixture } from "./stored-fleet.ts";

const formats = readdirSync(fixtures).filter((name) => name.startsWith("format-"));
const { signal } = new AbortController();

const isFirstFiles = ({ metadata }: Loose) => metadata.name.endsWith("-compose-file-first");

function withoutFirstTrust({ managedFields, annotations, ...metadata }: Loose) {
  const { "bramble.io/trusted-files": text = "{}", ...others } = annotations ?? {};
  const trust = Object.entries(JSON.parse(text)).filter(([name]) => !isFirstFiles({ metadata: { name } }));
  return { ...metadata, annotations: others, trust };
}

/** The objects as readers get them, and the formats in which they are stored. */
async function readState({ store }: MigratedState) {
  const { items } = await store.reader.range({ prefix: "/registry/" });
  const objects = items.map(({ value, modRevision }) => {
    const { metadata, ...rest } = decodeObject(value, modRevision);
    // The migration writes a Project and its services at its own time.
    const isWritten = rest.kind === "Project" || metadata.annotations?.[appliedAnnotation] !== undefined;
    const volatile = isWritten && { uid: undefined, creationTimestamp: undefined, managedFields: undefined };
    // The files of a first revision, and the record of their trust, depend on new uids.
    const { uid, creationTimestamp, managedFields, ownerReferences, ...lasting } = metadata;
    const own = isFirstFiles({ metadata })
      ? lasting
      : rest.kind === "Namespace"
        ? withoutFirstTrust(metadata)
        : metadata;
    return { ...rest, metadata: { ...own, ...volatile, resourceVersion: undefined } };
  });
  const stored = [...new Set(items.map(({ value }) => splitStoredLines(value).format))];
  return { objects, formats: stored, record: (await store.reader.get(formatKey))?.value };
}

/** Migrates the voter. Before each write of which `cutsAt` is true, its disk is copied as a power cut would leave it. */
function migrate(dataDir: string, cutsAt: (write: number) => boolean = () => false) {
  return askVoter(dataDir, async (_, state) => {
    const { store } = state;
    const transact = store.transact.bind(store);
    const images: string[] = [];
    let writes = 0;
    store.transact = (...given) => {
      if (cutsAt(writes)) {
        images.push(join(dataDir, `cut-${writes}`));
        for (const name of readdirSync(dataDir).filter((each) => !each.startsWith("cut-")))
          cpSync(join(dataDir, name), join(dataDir, `cut-${writes}`, name), { recursive: true });
      }
      writes += 1;
      return transact(...given);
    };
    await migrateState(state, signal);
    return { ...(await readState(state)), writes, images };
  });
}

function listFiles(directory: string): string {
  return execFileSync("sh", ["-c", "find . -type f -exec sha256sum {} + | sort -k 2"], { cwd: directory }).toString();
}

describe.each(formats)("%s", (format) => {
  it("is read in today's form before its migration, which then stores that form", async () => {
    const dataDir = unpackFixture(format, "data.tar.gz");
    const before = await askVoter(dataDir, (_, state) => readState(state));
    expect(before).toMatchObject({ formats: [6], record: undefined });
    const after = await migrate(dataDir);
    const isService = ({ kind, metadata }: ApiObject) =>
      ["DaemonSet", "Deployment"].includes(kind) && metadata.labels?.[composeProjectLabel] !== undefined;
    const isOther = (object: ApiObject) => object.kind !== "Project" && !isService(object) && !isFirstFiles(object);
    expect(after.objects.filter(isOther)).toEqual(before.objects.filter(isOther));
    const readSpecs = (objects: readonly Loose[]) => objects.filter(isService).map(({ spec }) => spec);
    expect(readSpecs(after.objects)).toEqual(readSpecs(before.objects));
    expect(after.formats).toEqual([currentFormat]);
    expect(JSON.parse(after.record ?? "")).toEqual({ format: currentFormat, readableSince: 6 });
  });

  it("ends with the same objects after a power cut between any of its writes", async () => {
    const whole = await migrate(unpackFixture(format, "data.tar.gz"));
    const isChosen = (write: number) => write % 48 === 0 || write >= whole.writes - 2;
    const { images } = await migrate(unpackFixture(format, "data.tar.gz"), isChosen);
    expect(images.length).toBeGreaterThan(2);
    for (const image of images) {
      const resumed = await migrate(image);
      expect(resumed).toMatchObject({ objects: whole.objects, formats: [currentFormat], record: whole.record });
      expect(resumed.writes).toBeLessThanOrEqual(whole.writes);
    }
  }, 120_000);

  it("keeps its disk as it is during the trial, and records the format after it", async () => {
    const directory = new FleetDirectory(unpackFixture(format, "data.tar.gz"));
    const before = listFiles(directory.path);
    expect(await diskMigration(directory, async () => true).reconcile(undefined, signal)).toHaveProperty("againMs");
    expect(listFiles(directory.path)).toBe(before);
    await diskMigration(directory, async () => false).reconcile(undefined, signal);
    expect(await directory.readFormat()).toEqual({ format: currentFormat, readableSince: 6 });
  });
});

it("the Compose projects of release 0.9.0 get their Projects, once its voter is upgraded", async () => {
  const dataDir = unpackFixture("format-6", "data.tar.gz");
  await askVoter(dataDir, (_, { client }) =>
    client.mergePatchStatus(nodeResource, { name: "b1" }, { status: { declaredFeatures } }),
  );
  const projects: Loose[] = (await migrate(dataDir)).objects.filter(({ kind }) => kind === "Project");
  const listed = projects.map(({ metadata, spec }) => [metadata.name, spec.services.map(({ name }: Loose) => name)]);
  expect(listed).toContainEqual(["tills", ["db", "till"]]);
});

it("release 0.9.0 finds the end of the metadata in what this release stores", async () => {
  const dataDir = unpackFixture("format-6", "data.tar.gz");
  await migrate(dataDir);
  const { items } = await askVoter(dataDir, (_, { store }) => store.reader.range({ prefix: "/registry/" }));
  for (const { value } of items) {
    const [text = "", second = ""] = value.split("\n");
    expect(JSON.parse(`${text.slice(0, Number(second.split("[")[0]))}}}`)).toHaveProperty("metadata.name");
  }
});

describe("a newer format", () => {
  const newer = JSON.stringify({ format: currentFormat + 2, readableSince: currentFormat + 1 });
  const refusal = `has format ${currentFormat + 2}, and this release has only format ${currentFormat}`;

  it("of a data directory is refused, and nothing changes", async () => {
    const dataDir = unpackFixture("format-6", "data.tar.gz");
    writeFileSync(join(dataDir, formatFile), newer);
    const before = listFiles(dataDir);
    await expect(askVoter(dataDir, async () => {})).rejects.toThrow(refusal);
    await expect(resetBoard({ dataDir, keepsData: true, keepsPods: true })).rejects.toThrow(refusal);
    await expect(saveTrustedKeys(dataDir, [])).rejects.toThrow(refusal);
    expect(listFiles(dataDir)).toBe(before);
  });

  it("of the next release opens after the way back, which repeats that release's steps", async () => {
    const directory = new FleetDirectory(unpackFixture("format-6", "data.tar.gz"));
    await directory.writeFormat(JSON.stringify({ format: currentFormat + 1, readableSince: currentFormat }));
    await directory.readIdentity();
    await diskMigration(directory, async () => false).reconcile(undefined, signal);
    expect(await directory.readFormat()).toEqual({ format: currentFormat, readableSince: currentFormat });
  });

  it("of a snapshot or a backup is refused, and nothing is created", async () => {
    const dataDir = unpackFixture("format-6", "data.tar.gz");
    const path = join(dataDir, "fleet.snapshot");
    const state = await askVoter(dataDir, async (_, { voter }) => {
      await voter.transact({ compares: [], mutations: [{ type: "put", key: formatKey, value: newer }] });
      return (await voter.snapshot()).bytes;
    });
    writeFileSync(path, Buffer.concat(await encodeSnapshotFile(decodeSnapshotFile(readFileSync(path)).header, state)));
    const copy = join(dataDir, "copy");
    const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
    const restoring = restoreFleet(
      { dataDir: copy, path, fleet: "copy", name: "b9", address: "10.99.0.9", ports },
      () => {},
    );
    await expect(restoring).rejects.toThrow(refusal);
    expect(existsSync(copy)).toBe(false);
    expect(() => objectsOfNamespace(readFileSync(path), undefined, "shop")).toThrow(refusal);
  });
});
