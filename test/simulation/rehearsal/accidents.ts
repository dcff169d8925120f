/** Lets accidents happen. To aim them, this file knows where boards keep things; the oracle learns only what was destroyed. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { unreachable } from "#lib/assert.ts";
import type { Accident, Application } from "./steps.ts";
import type { Notes, User } from "./user.ts";

const yearMs = 365 * 86_400_000;

type OnBoard = Extract<Accident, { board: unknown }>;

export async function accident(user: User, notes: Notes, step: Accident): Promise<unknown> {
  switch (step.type) {
    case "repair":
      return repair(user);
    case "reflash":
      return reflash(user);
    case "newLeader":
      user.tell("Another voter becomes the leader.");
      return user.stage.changeLeader();
    case "damageCopy":
      return damageCopy(user, notes, step.how);
    case "damageMarker":
      return damageMarker(user, notes);
    case "loseDirectory":
      return loseDirectory(user, notes);
    case "loseTrashEntry":
      return loseTrashEntry(user, notes);
    default: {
      const board = await user.boardAs(step.board, notes);
      return user.dead.has(board) || !user.stage.maySpare(board) ? undefined : strike(user, board, step);
    }
  }
}

async function strike(user: User, board: string, step: OnBoard): Promise<unknown> {
  const { stage } = user;
  switch (step.type) {
    case "powerCut":
      user.tell(`${board} loses its power.`);
      return stage.cutPower(board);
    case "reboot":
      user.tell(`${board} loses its power, and starts again.`);
      await stage.cutPower(board);
      return stage.powerOn(board, true);
    case "lateDisk":
      user.tell(`${board} loses its power, and starts again without its SSD mounted.`);
      await stage.cutPower(board);
      return stage.powerOn(board, false);
    case "cutOff":
      user.tell(`${board} is cut off from the network.`);
      user.cutOff.add(board);
      return stage.setCable(board, false);
    case "deadCard":
      user.tell(`The card of ${board} dies.`);
      await destroy(user, board, claimsOnCard);
      user.dead.add(board);
      return stage.eraseCard(board);
    case "loseDisk":
      user.tell(`The SSD of ${board} dies. The board starts again with an empty one.`);
      await destroy(user, board, ({ storage, claims }) => (storage === "ssd" ? claims : []));
      for (const path of entriesOf(stage.volumesOn(board, "ssd"))) rmSync(path, { recursive: true });
      return stage.powerOn(board, true);
    case "clockJump":
      if (stage.setClock(board, step.to === "1970" ? 0 : stage.nowMs() + yearMs))
        user.tell(`The clock of ${board} jumps to ${step.to}.`);
      return undefined;
    case "ambush": {
      const what = { power: `${board} loses its power`, cable: `${board} is cut off`, leader: "the leader changes" };
      const onStrike = () => {
        if (step.by === "cable") user.cutOff.add(board);
        user.sightings.sometimes("an accident in the middle of a step");
        user.remark(`In the middle of that, after ${step.changes} changes of the disk of ${board}, ${what[step.by]}.`);
      };
      return stage.ambush({ ...step, board, onStrike });
    }
    default:
      return unreachable(step);
  }
}

export function claimsOnCard({ storage, claims }: Application): readonly string[] {
  return storage === "ssd" ? [] : claims;
}

/** Reads what the fleet says would be lost, and cuts the power. The caller then destroys the data of these claims. */
export async function destroy(
  user: User,
  board: string,
  claimsOf: (app: Application) => readonly string[],
): Promise<void> {
  const statements = await user.statements();
  await user.stage.cutPower(board);
  await user.watch();
  for (const { app } of user.notes.values())
    user.oracle.destroyed(board, app.name, claimsOf(app), statements, user.stage.nowMs());
}

/** Where the board has the application's last claim, or would have it. */
async function placeOf(user: User, { app, volumes }: Notes, board: string) {
  await user.claimsIn(app.name);
  const claim = app.claims.at(-1) ?? "";
  const disk = user.stage.volumesOn(board, app.storage === "ssd" ? "ssd" : "card");
  return { claim, disk, volume: volumes.get(claim) ?? "no volume" };
}

async function loseDirectory(user: User, notes: Notes): Promise<void> {
  const board = await user.boardAs("home", notes);
  const { claim, disk, volume } = await placeOf(user, notes, board);
  if (!existsSync(join(disk, volume)) || user.dead.has(board) || !user.stage.maySpare(board)) return;
  user.tell(`${board} loses its power. When it is back, the directory of ${notes.app.name}/${claim} is gone.`);
  await destroy(user, board, (app) => (app.name === notes.app.name ? [claim] : []));
  rmSync(join(disk, volume), { recursive: true, force: true });
  await user.stage.powerOn(board, true);
}

/** Only data that was kept for an update, so that the claim still has all its writes. */
async function loseTrashEntry(user: User, notes: Notes): Promise<void> {
  const board = await user.boardAs("home", notes);
  const { claim, disk, volume } = await placeOf(user, notes, board);
  const notePathOf = (entry: string) => entry.replace(`-${volume}`, ".json");
  const entry = entriesOf(join(disk, ".trash"))
    .filter((path) => path.endsWith(volume) && existsSync(notePathOf(path)))
    .find((path) => readFileSync(notePathOf(path), "utf8").includes('"update":'));
  if (entry === undefined) return;
  user.tell(`The trash of ${board} loses what it has kept of ${notes.app.name}/${claim}.`);
  user.sightings.sometimes("kept data is lost");
  rmSync(entry, { recursive: true });
}

async function damageCopy(user: User, notes: Notes, how: "remove" | "truncate" | "overwrite"): Promise<void> {
  const board = await user.boardAs("keeper", notes);
  const { claim, disk, volume } = await placeOf(user, notes, board);
  const [file] = entriesOf(join(disk, `.copy-${volume}`, "files"));
  if (file === undefined) return;
  const result = { remove: "is gone", truncate: "is empty", overwrite: "has a bad block" }[how];
  user.tell(`A file in the copy of ${notes.app.name}/${claim} on ${board} ${result}.`);
  user.oracle.copyHarmed(board, notes.app.name, [claim], Infinity);
  if (how === "remove") rmSync(file);
  else writeFileSync(file, how === "truncate" ? "" : "?".repeat(readFileSync(file).length));
}

async function damageMarker(user: User, notes: Notes): Promise<void> {
  const board = await user.boardAs("home", notes);
  const { claim, disk, volume } = await placeOf(user, notes, board);
  const beside = existsSync(disk) ? readdirSync(disk, { withFileTypes: true }) : [];
  const markers = beside.filter((entry) => entry.isFile() && entry.name.includes(volume));
  if (markers.length === 0) return;
  user.tell(`The marker of ${notes.app.name}/${claim} on ${board} is damaged.`);
  user.sightings.sometimes("a damaged marker");
  for (const { name } of markers) writeFileSync(join(disk, name), '{"cla\0\0\0');
}

async function reflash(user: User): Promise<void> {
  for (const board of user.dead) {
    user.tell(`bramble boards remove ${board}; then a new card joins as ${board}.`);
    await joinAnew(user, board);
    user.sightings.sometimes("a new card");
  }
  user.dead.clear();
}

/** The board gets a new identity, so clones and backups from before no longer fit it. */
export async function joinAnew(user: User, board: string): Promise<void> {
  await user.stage.joinAnew(board);
  user.reflashed.add(board);
  user.cutOff.delete(board);
  user.savedFleet = undefined;
  if (user.clone?.board === board) user.clone = undefined;
}

/** Gives all boards but the dead ones their power, network and disks. */
export async function repair(user: User): Promise<void> {
  if (user.withoutUplink.size > 0) user.tell("The site's uplink returns.");
  for (const board of user.withoutUplink) user.stage.upheavals?.setUplink(board, true);
  user.withoutUplink.clear();
  await repairBoards(user);
}

/** The same, but for the site's uplink. */
export async function repairBoards(user: User): Promise<void> {
  const { stage } = user;
  stage.ambush(undefined);
  user.tell("All boards that can do so get their power, network and disks back.");
  for (const board of stage.boards.filter((one) => !user.dead.has(one))) {
    user.cutOff.delete(board);
    await stage.setCable(board, true);
    if (stage.hasPower(board)) await stage.mountSsd(board);
    else await stage.powerOn(board, true);
  }
}

function entriesOf(directory: string): readonly string[] {
  return (existsSync(directory) ? readdirSync(directory).sort() : []).map((name) => join(directory, name));
}
