/** What users do with a whole application, and with archives of its claims. Such commands are also killed, and typed at once. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { assert, unreachable } from "#lib/assert.ts";
import { deploy, findOldestCopyMs } from "./commands.ts";
import { deployment, deploymentsPath } from "./manifests.ts";
import { Violation } from "./oracle.ts";
import { schemaFileOf, type Upheavals } from "./stage.ts";
import type { Operation, Role } from "./steps.ts";
import type { Notes, User } from "./user.ts";

const pruneAfterMs = 2_000;

export async function operation(user: User, notes: Notes, step: Operation): Promise<unknown> {
  const { upheavals } = user.stage;
  assert(upheavals !== undefined, "only a stage with upheavals gets their stories");
  switch (step.type) {
    case "suspend":
    case "resume":
      return setStopped(user, notes, step.type === "suspend");
    case "rename":
      return rename(user, notes, step.deletesFirst);
    case "save":
      return save(user, upheavals, notes);
    case "restore":
      return restore(user, notes, step.to);
    case "update":
      return update(user, upheavals, notes, step.isBroken);
    case "undo":
      return undo(user, notes);
    case "returnData":
      return returnData(user, notes, -Infinity);
    case "deleteApplication":
      return deleteApplication(user, notes);
    case "restoreApplication":
      return restoreApplication(user, notes);
    case "promoteBoard":
      return promoteBoard(user, notes);
    case "kill":
      user.nextKill = step;
      return undefined;
    default:
      return unreachable(step);
  }
}

/** A Compose project has the name of its namespace. Another application has that of its workload. */
function nameApplication({ app, workload }: Notes): string {
  return `app/${app.isProject ? app.name : workload} -n ${app.name}`;
}

export async function setStopped(user: User, notes: Notes, isStopped: boolean): Promise<void> {
  if (!notes.isDeployed || notes.isStopped === isStopped) return;
  user.savedFleet = undefined;
  notes.isStopped = isStopped;
  await user.type(
    "bramble",
    isStopped ? `suspend ${nameApplication(notes)} --yes` : `resume ${nameApplication(notes)}`,
  );
}

async function deleteApplication(user: User, notes: Notes): Promise<void> {
  if (!notes.isDeployed || user.boardsOutOfReach().length > 0) return;
  user.savedFleet = undefined;
  await user.status();
  user.oracle.givenUp(notes.app.name, notes.app.claims, user.stage.nowMs(), notes.isRetained);
  notes.isDeployed = false;
  await user.type("bramble", `delete ${nameApplication(notes)} --data trash --yes`);
}

const listSchema = z.object({ items: z.array(z.unknown()) });

/** The user agrees to no loss, unless the command takes a copy. */
async function restoreApplication(user: User, notes: Notes): Promise<void> {
  const { name: namespace, claims } = notes.app;
  if (notes.isDeployed) return;
  const answer = await user.type("bramble", `volume trash restore ${nameApplication(notes)}`);
  if (answer.isOk) user.sightings.sometimes("an application is restored");
  if (/\bcop(y|ies)\b/.test(answer.text))
    await user.consent(answer, { namespace, claims, sinceMs: -Infinity, board: notes.home, replaces: false });
  notes.isDeployed = listSchema.parse(await user.stage.get(deploymentsPath(namespace))).items.length > 0;
}

async function promoteBoard(user: User, notes: Notes): Promise<void> {
  const board = await user.boardAs("home", notes);
  const rows = (await user.status()).filter(({ node }) => node === board);
  const sinceMs = findOldestCopyMs(user, rows);
  const answer = await user.type("bramble", `volume promote --board ${board} --yes`);
  if (answer.isOk) user.sightings.sometimes("a board's applications are promoted");
  // It may fail for one application, and go on with the others.
  const consents = [...user.notes.values()].map(({ app: { name: namespace, claims } }) => {
    return () => user.consent(answer, { namespace, claims, sinceMs, board, replaces: false });
  });
  await user.watchAfterwards(consents);
}

/** The Deployment, or a project's database, gets another name and keeps its claims. */
async function rename(user: User, notes: Notes, deletesFirst: boolean): Promise<void> {
  const { stage } = user;
  const { app, workload } = notes;
  if (!notes.isDeployed || notes.isStopped) return;
  user.savedFleet = undefined;
  user.sightings.sometimes(app.isProject ? "a service is renamed" : "a Deployment is renamed");
  notes.workload = `${workload}-x`;
  user.tell(`Rename ${workload} to ${notes.workload}.`);
  if (app.isProject) return deploy(user, notes);
  await user.awaitStart(app.name, async () => {
    const deleteOld = () => user.type("kubectl", `delete deployment/${workload} -n ${app.name} --wait=false`);
    if (deletesFirst) await deleteOld();
    await stage.create(deploymentsPath(app.name), deployment(stage, app, notes.workload));
    await stage.pass(pruneAfterMs);
    if (!deletesFirst) await deleteOld();
  });
}

async function save(user: User, upheavals: Upheavals, notes: Notes): Promise<void> {
  const { stage, oracle } = user;
  const { name: namespace, claims, promotesItself } = notes.app;
  const claim = claims[0] ?? "";
  const file = `${claim}-${user.story.length}.tar`;
  const path = join(stage.workingDirectory, file);
  const judge = oracle.beginArchive(namespace, claim, { wasPromoted: promotesItself });
  await user.type("bramble", `volume save ${claim} ${file} -n ${namespace}`);
  // Whatever the command has said: a file of that name is taken for a good one.
  if (!existsSync(path)) return;
  const archive = upheavals.readArchive(path);
  judge(archive);
  notes.archive = { file, claim, contents: Object.values(archive.files) };
}

async function restore(user: User, notes: Notes, to: Role | undefined): Promise<void> {
  if (notes.archive === undefined) return;
  const { file, claim, contents } = notes.archive;
  const { name: namespace } = notes.app;
  const target = to === undefined ? "" : ` --to ${await user.boardAs(to, notes)}`;
  const consent = {
    namespace,
    claims: [claim],
    sinceMs: -Infinity,
    board: notes.home,
    replaces: true,
    keeps: contents,
  };
  const { text } = await user.order(`volume restore ${claim} ${file} -n ${namespace}${target}`, consent);
  notes.reunion = /its pods wait.*`bramble (volume move [^`]+)`/.exec(text)?.[1] ?? notes.reunion;
}

/** Throws `Violation` if the former version is left with the data that a broken one has migrated. */
async function update(user: User, upheavals: Upheavals, notes: Notes, isBroken: boolean): Promise<void> {
  const { stage } = user;
  const { app } = notes;
  const sinceMs = stage.nowMs();
  const version = upheavals.publish(isBroken);
  user.tell(`The registry gets version ${version}, which migrates the data${isBroken ? " and crashes" : ""}.`);
  const findLastStart = () =>
    stage
      .observations()
      .filter((one) => one.type === "start")
      .findLast(({ namespace }) => namespace === app.name);
  const isMigrated = () => Object.values(findLastStart()?.found ?? {}).some((files) => schemaFileOf(version) in files);
  await user.awaitStart(app.name, () => user.type("bramble", `image updates --check -n ${app.name}`));
  const broken = findLastStart();
  if (!isBroken || broken?.version !== version) return;
  await undo(user, notes);
  const undone = findLastStart();
  if (undone?.version === version || undone?.board !== broken.board) return;
  user.sightings.sometimes(app.isProject ? "an update of one service is undone" : "an update is undone");
  // A database may have had other clients meanwhile, so its data is only offered.
  if (app.isProject && isMigrated()) {
    await stage.pass(stage.times.reactMs);
    if (user.boardsOutOfReach().length > 0 || (await returnData(user, notes, sinceMs)) === "failed") return;
  }
  if (isMigrated())
    throw new Violation("migrated", `${app.name} goes back to version ${undone.version} with the data of ${version}.`);
}

async function undo(user: User, notes: Notes): Promise<void> {
  const { name, isProject } = notes.app;
  const workload = `deployment/${isProject ? "app" : notes.workload}`;
  await user.awaitStart(name, () => user.type("kubectl", `rollout undo ${workload} -n ${name}`));
}

const updateListSchema = z.object({
  items: z.array(
    z.object({ status: z.object({ data: z.object({ undoCommand: z.string().optional() }).optional() }).optional() }),
  ),
});

/** Types the command that the fleet offers after an undo. It returns all claims, or none. */
async function returnData(user: User, notes: Notes, sinceMs: number): Promise<"not offered" | "failed" | "done"> {
  const { name: namespace, claims } = notes.app;
  const { items } = updateListSchema.parse(
    await user.stage.get(`/apis/bramble.io/v1/namespaces/${namespace}/imageupdates`),
  );
  const [offer] = items.flatMap(({ status }) => status?.data?.undoCommand ?? []);
  if (offer === undefined) return "not offered";
  user.sightings.sometimes("earlier data is offered");
  const consent = { namespace, claims, sinceMs, board: notes.home, replaces: true, isOfOneMoment: true };
  let isDone = false;
  const hasStarted = await user.awaitStart(namespace, async () => {
    isDone = (await user.order(offer.replace(/^bramble /, ""), consent)).isOk;
  });
  return isDone && hasStarted ? "done" : "failed";
}
