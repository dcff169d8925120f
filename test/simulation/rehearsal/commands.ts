/** Carries out the user's steps. One that makes no sense at its moment is left out, or refused by the fleet. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { unreachable } from "#lib/assert.ts";
import type { ClaimOverview } from "#protocol/telemetry/overview.ts";
import { followAdvice } from "./follow-advice.ts";
import {
  claim,
  claimsPath,
  classesPath,
  composeFile,
  deployment,
  deploymentsPath,
  storageClass,
  volumesPath,
} from "./manifests.ts";
import type { Application, Command } from "./steps.ts";
import type { Notes, User } from "./user.ts";

const defaultClassAnnotation = "storageclass.kubernetes.io/is-default-class";

/** A restore of an earlier state would undo what these do to objects. */
const changesObjects: readonly Command["type"][] = [
  "create",
  "deleteClaims",
  "deleteNamespace",
  "retain",
  "deleteVolumes",
  "createVolumes",
  "restoreTrash",
  "adopt",
];

export async function command(user: User, notes: Notes, step: Command): Promise<unknown> {
  if (changesObjects.includes(step.type)) user.savedFleet = undefined;
  const { stage } = user;
  const { app } = notes;
  const [first] = app.claims;
  switch (step.type) {
    case "create":
      return create(user, notes);
    case "write":
      user.tell(`${app.name} writes, wherever it runs.`);
      return stage.write(app.name);
    case "wait":
      return wait(user, step.time);
    case "deleteClaims":
    case "deleteNamespace":
      return remove(user, notes, step.type === "deleteNamespace");
    case "retain":
      return retain(user, notes);
    case "deleteVolumes":
      return deleteVolumes(user, notes);
    case "createVolumes":
      return createVolumes(user, notes);
    case "recreateClass":
      await user.type("kubectl", `delete storageclass ${app.storage}`);
      await stage.pass(stage.times.reactMs);
      user.tell(`Create the StorageClass ${app.storage} again.`);
      return stage.create(classesPath, storageClass(stage, app.storage));
    case "setCopies":
      return user.type(
        "kubectl",
        `annotate pvc ${app.claims.join(" ")} -n ${app.name} --overwrite bramble.io/copies=${step.copies}`,
      );
    case "move":
      return user.type("bramble", `volume move ${first} -n ${app.name} --to ${await user.boardAs(step.board, notes)}`);
    case "drain": {
      const board = await user.boardAs(step.board, notes);
      await user.type("bramble", `drain ${board} --timeout 2m`);
      return user.type("kubectl", `uncordon ${board}`);
    }
    case "promote":
      return promote(user, notes, step.isForced);
    case "restoreTrash":
      return bringBack(
        user,
        notes,
        (name, isThere) => `volume trash restore ${name} -n ${app.name}${isThere ? " --replace" : ""}`,
      );
    case "adopt":
      return adopt(user, notes);
    case "restoreBackup":
      if (await ensureNamespace(user, app.name)) await restoreBackup(user, notes);
      return deployAgain(user, notes);
    case "startEmpty":
      for (const name of app.claims) await replace(user, notes, name, `volume start-empty ${name} -n ${app.name}`);
      return undefined;
    case "emptyTrash":
      user.oracle.trashEmptied();
      return user.type("bramble", "volume trash empty --yes");
    case "followAdvice":
      return followAdvice(user);
    case "backUp":
      return user.type("bramble", "backup now");
    default:
      return unreachable(step);
  }
}

async function create(user: User, notes: Notes): Promise<void> {
  const { stage } = user;
  const { app } = notes;
  if (notes.isDeployed || !(await ensureNamespace(user, app.name))) return;
  const { items } = z.object({ items: z.array(z.unknown()) }).parse(await stage.get(claimsPath(app.name)));
  if (items.length > 0) return;
  const copies = { plain: "without copies", copied: "with a copy", ssd: "on the SSD, with a copy" }[app.storage];
  const promotion = app.promotesItself ? " and promote-after" : "";
  const form = app.isProject ? "Compose project" : "application";
  const standby = app.hasStandby ? ", and a standby" : "";
  user.tell(
    `Create the ${form} ${app.name}, with new claims (${app.claims.join(", ")}) ${copies}${promotion}${standby}.`,
  );
  user.oracle.createdAnew(app.name);
  notes.isRetained = false;
  notes.savedVolumes.clear();
  await stage.create(classesPath, storageClass(stage, app.storage));
  if (app.isProject)
    await stage.kubectl(`annotate storageclass ${app.storage} --overwrite ${defaultClassAnnotation}=true`);
  else for (const name of app.claims) await stage.create(claimsPath(app.name), claim(stage, app, name));
  if (app.hasStandby) await stage.kubectl(`label node ${stage.boards.join(" ")} --overwrite bramble.io/site=farm`);
  await deploy(user, notes);
}

/** False while an earlier one is being deleted. */
export async function ensureNamespace({ stage }: User, name: string): Promise<boolean> {
  await stage.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name } });
  const found = z
    .object({ status: z.object({ phase: z.string() }) })
    .safeParse(await stage.get(`/api/v1/namespaces/${name}`));
  return found.data?.status.phase === "Active";
}

export async function deploy(user: User, notes: Notes): Promise<void> {
  const { stage } = user;
  const { app, workload } = notes;
  const { name } = app;
  notes.isDeployed = true;
  notes.isStopped = false;
  if (app.updatesItself) stage.upheavals?.startLeaderPart("rollouts");
  if (app.isProject) stage.upheavals?.startLeaderPart("compose");
  if (app.hasStandby) stage.upheavals?.startLeaderPart("sites");
  await user.awaitStart(name, () => {
    if (!app.isProject) return stage.create(deploymentsPath(name), deployment(stage, app, workload));
    writeFileSync(join(stage.workingDirectory, "compose.yaml"), JSON.stringify(composeFile(app, workload)));
    return user.type("bramble", `apply -f compose.yaml -n ${name}`);
  });
  await user.claimsIn(name);
}

async function wait(user: User, time: "copy" | "trash"): Promise<void> {
  const { copyIntervalMs, promoteAfterMs, trashMs, reactMs } = user.stage.times;
  const durationMs = (time === "trash" ? trashMs * 1.25 : Math.max(copyIntervalMs, promoteAfterMs)) + 2 * reactMs;
  const why = time === "trash" ? "the time in the trash" : "the interval of copies";
  user.tell(`Wait ${Math.round(durationMs / 1_000)} s, which is longer than ${why}.`);
  await user.stage.pass(durationMs);
}

async function remove(user: User, notes: Notes, withNamespace: boolean): Promise<void> {
  const { stage, oracle } = user;
  const { name, claims, isProject } = notes.app;
  if ((await user.claimsIn(name)).size === 0) return;
  await user.status();
  oracle.givenUp(name, claims, stage.nowMs(), notes.isRetained);
  if (withNamespace) oracle.leftGivenUp(name, stage.nowMs());
  notes.isDeployed = false;
  const workloads = [notes.workload, ...(isProject ? ["app"] : [])];
  const objects = [...workloads.map((one) => `deployment/${one}`), ...claims.map((one) => `pvc/${one}`)];
  const words = withNamespace ? `namespace ${name}` : `${objects.join(" ")} -n ${name} --ignore-not-found`;
  await user.type("kubectl", `delete ${words} --wait=false`);
  await stage.pass(stage.times.reactMs);
}

async function retain(user: User, notes: Notes): Promise<void> {
  const volumes = await user.claimsIn(notes.app.name);
  const names = notes.app.claims.flatMap((name) => volumes.get(name) ?? []);
  if (names.length < notes.app.claims.length) return;
  user.tell(`Set the policy Retain on the PersistentVolumes of ${notes.app.name}.`);
  for (const name of names)
    await user.stage.patch(`${volumesPath}/${name}`, { spec: { persistentVolumeReclaimPolicy: "Retain" } });
  notes.isRetained = true;
}

const volumeSchema = z.looseObject({
  metadata: z.looseObject({}),
  spec: z.looseObject({}),
  status: z.object({ phase: z.string() }),
});

async function deleteVolumes(user: User, notes: Notes): Promise<void> {
  for (const [claimName, name] of notes.volumes) {
    const volume = volumeSchema.safeParse(await user.stage.get(`${volumesPath}/${name}`)).data;
    if (!notes.isRetained || volume?.status.phase !== "Released") continue;
    const { labels, annotations } = volume.metadata;
    const spec = { ...volume.spec, claimRef: undefined };
    notes.savedVolumes.set(claimName, { ...volume, metadata: { name, labels, annotations }, spec, status: undefined });
    await user.type("kubectl", `delete pv ${name} --wait=false`);
  }
}

async function createVolumes(user: User, notes: Notes): Promise<void> {
  const { stage } = user;
  const { app, savedVolumes, volumes } = notes;
  if (notes.isDeployed || savedVolumes.size < app.claims.length || !(await ensureNamespace(user, app.name))) return;
  for (const name of volumes.values()) if ((await stage.get(`${volumesPath}/${name}`)) !== undefined) return;
  user.tell(
    `Create the PersistentVolumes of ${app.name} again as they were, with claims for them, and the application.`,
  );
  for (const [name, volume] of savedVolumes) {
    await stage.create(volumesPath, volume);
    await stage.create(claimsPath(app.name), claim(stage, app, name, volumes.get(name)));
  }
  savedVolumes.clear();
  await deploy(user, notes);
}

/** A promotion must keep what was written before this time. `rows` are from just now. */
export function findOldestCopyMs({ stage }: User, rows: readonly ClaimOverview[]): number {
  const copies = rows.flatMap((row) => row.copies).filter(({ state, isOnline }) => isOnline && state !== "Copying");
  return stage.nowMs() - stage.times.slackMs - Math.max(0, ...copies.map(({ ageMs }) => ageMs ?? Infinity));
}

/** Each claim that is still on the old board, as the fleet may or may not take them together. */
export async function promote(user: User, { app }: Notes, isForced: boolean): Promise<void> {
  const rowsOf = async () =>
    (await user.status()).filter(({ namespace, name }) => namespace === app.name && app.claims.includes(name));
  for (const { name, node } of await rowsOf()) {
    const rows = await rowsOf();
    if (rows.find((row) => row.name === name)?.node !== node) continue;
    const sinceMs = findOldestCopyMs(user, rows);
    const consent = { namespace: app.name, claims: app.claims, sinceMs, board: node, replaces: false };
    await user.agree(`volume promote ${name} -n ${app.name} --yes${isForced ? " --force" : ""}`, consent);
  }
}

function replace(user: User, { app, home }: Notes, name: string, line: string): Promise<boolean> {
  return user.agree(line, { namespace: app.name, claims: [name], sinceMs: -Infinity, board: home, replaces: true });
}

/** Brings each claim back by a command, and then the application. */
async function bringBack(
  user: User,
  notes: Notes,
  lineFor: (claim: string, isThere: boolean) => string | undefined,
): Promise<void> {
  const { app } = notes;
  if (!(await ensureNamespace(user, app.name))) return;
  await user.status();
  for (const name of app.claims) {
    const line = lineFor(name, (await user.claimsIn(app.name)).has(name));
    if (line === undefined || !(await replace(user, notes, name, line))) continue;
    notes.isRetained = false;
    notes.savedVolumes.clear();
  }
  await deployAgain(user, notes);
}

/** The command takes the application's other claims along. */
export async function restoreBackup(user: User, notes: Notes): Promise<void> {
  const { name, claims } = notes.app;
  const isNew = !(await user.claimsIn(name)).has(claims[0] ?? "");
  const consent = { namespace: name, claims, sinceMs: -Infinity, board: notes.home, replaces: true };
  if ((await user.agree(`backup restore claim ${claims[0]} -n ${name} --force`, consent)) && isNew)
    notes.isRetained = false;
}

async function deployAgain(user: User, notes: Notes): Promise<void> {
  const { app } = notes;
  const claims = await user.claimsIn(app.name);
  if (notes.isDeployed || !app.claims.every((name) => claims.has(name))) return;
  user.tell(`Create the application ${app.name} again.`);
  await deploy(user, notes);
}

async function adopt(user: User, notes: Notes): Promise<void> {
  const { text } = await user.type("bramble", "volume strays");
  await bringBack(user, notes, (name, isThere) => {
    const [id] = idsIn(text, notes.app, name);
    return id && `volume adopt ${id} -n ${notes.app.name} --as ${name}${isThere ? " --replace" : ""}`;
  });
}

/** The IDs in a table of the trash or of strays that may be the application's. Without `claimName`, those of unknown claims too. */
export function idsIn(table: string, app: Application, claimName?: string): readonly string[] {
  return table.split("\n").flatMap((row) => {
    const [id = "", namespace, name] = row.split(/\s+/);
    const fits =
      claimName === undefined
        ? namespace === app.name || namespace === "-"
        : namespace === app.name && name === claimName;
    return fits ? [id] : [];
  });
}
