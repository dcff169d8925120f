/** Turns cards and the fleet back in time, retires boards, and takes the site away. */
import { assert, unreachable } from "#lib/assert.ts";
import { listLosses } from "#protocol/telemetry/data-losses.ts";
import { claimsOnCard, destroy, joinAnew, repairBoards } from "./accidents.ts";
import type { SavedFleet, Upheavals } from "./stage.ts";
import type { Upheaval } from "./steps.ts";
import type { Notes, User } from "./user.ts";

/** Until a restored fleet has asked its boards for their data. */
const searchMs = 120_000;

export async function upheaval(user: User, notes: Notes, step: Upheaval): Promise<unknown> {
  const { upheavals } = user.stage;
  assert(upheavals !== undefined, "only a stage with upheavals gets their stories");
  switch (step.type) {
    case "cloneCard":
      return cloneCard(user, upheavals, await user.boardAs(step.board, notes));
    case "putCloneBack":
      return putCloneBack(user, step.isCutOff);
    case "retire":
      return retire(user, upheavals, await user.boardAs(step.board, notes));
    case "fillDisk": {
      const board = await user.boardAs(step.board, notes);
      user.tell(`The disks of ${board} get 92 % full.`);
      return upheavals.fillDisks(board);
    }
    case "saveFleet":
      user.tell("The fleet's state is saved.");
      user.savedFleet = await upheavals.saveFleet();
      return undefined;
    case "restoreFleet":
      if (user.savedFleet === undefined) return undefined;
      user.tell(`The voter is lost. The fleet is restored, ${step.keepsBoards ? "with" : "without"} --keep-board.`);
      user.sightings.sometimes("a restore of the fleet");
      return restoreFleet(user, upheavals, user.savedFleet, step.keepsBoards);
    case "loseMajority":
      user.tell("The majority is lost. The fleet is recovered on a survivor, which may have missed the last changes.");
      user.sightings.sometimes("a lost majority");
      return restoreFleet(user, upheavals, user.savedFleet ?? (await upheavals.saveFleet()), true);
    case "siteAway":
      user.tell("The site loses its uplink.");
      for (const board of user.stage.boards) {
        user.withoutUplink.add(board);
        upheavals.setUplink(board, false);
      }
      return undefined;
    case "powerBack":
      return repairBoards(user);
    case "siteBack":
      return siteBack(user, upheavals, await user.boardAs(step.board, notes));
    case "deletePodsByForce":
      return user.type("kubectl", `delete pods --all -n ${notes.app.name} --force --grace-period=0`);
    default:
      return unreachable(step);
  }
}

async function cloneCard(user: User, upheavals: Upheavals, board: string): Promise<void> {
  if (user.dead.has(board)) return;
  user.tell(`${board} is switched off, its card is cloned, and it starts again.`);
  await user.stage.cutPower(board);
  user.clone = { board, putBack: upheavals.cloneCard(board) };
  await user.stage.powerOn(board, true);
  await user.stage.pass(user.stage.times.reactMs);
}

async function putCloneBack(user: User, isCutOff: boolean): Promise<void> {
  const { stage, clone } = user;
  if (clone === undefined) return;
  const { board } = clone;
  user.tell(`${board} gets the clone of its card, and starts ${isCutOff ? "without" : "with"} a network.`);
  user.sightings.sometimes("a cloned card");
  await destroy(user, board, claimsOnCard);
  user.oracle.turnedBack(board);
  user.dead.delete(board);
  clone.putBack();
  if (isCutOff) user.cutOff.add(board);
  else user.cutOff.delete(board);
  await stage.setCable(board, !isCutOff);
  await stage.powerOn(board, true);
  // Longer than a board waits for a voter.
  await stage.pass(isCutOff ? 330_000 : stage.times.startMs);
}

/** No accident: the oracle excuses nothing. The owner keeps the data only if the fleet names some that exists nowhere else. */
async function retire(user: User, upheavals: Upheavals, board: string): Promise<void> {
  const { stage, oracle } = user;
  if (!stage.hasPower(board) || user.cutOff.has(board)) return;
  if (!(await user.type("bramble", `drain ${board} --timeout 2m`)).isOk) {
    await user.type("kubectl", `uncordon ${board}`);
    return;
  }
  await stage.pass(stage.times.reactMs);
  await user.watch();
  const keepsData = listLosses(board, await user.overview()).length > 0;
  user.tell(`On ${board}: bramble leave --yes${keepsData ? " --keep-data" : ""}. Later it joins again.`);
  user.sightings.sometimes(keepsData ? "a board leaves with its data" : "a board leaves without data");
  await stage.cutPower(board);
  if (keepsData) upheavals.resetKeepingData(board);
  else await stage.eraseCard(board);
  for (const { app } of keepsData ? [] : user.notes.values())
    oracle.copyHarmed(board, app.name, claimsOnCard(app), stage.nowMs());
  await joinAnew(user, board);
}

async function restoreFleet(user: User, upheavals: Upheavals, saved: SavedFleet, keepsBoards: boolean): Promise<void> {
  const { stage } = user;
  upheavals.stopVoter();
  await stage.pass(stage.times.reactMs);
  for (const name of user.notes.keys()) await stage.write(name);
  await user.watch();
  await upheavals.restoreFleet(saved, keepsBoards);
  await stage.pass(searchMs);
  // The command has said that boards which are not named count as lost. That excuses only those that are out of reach.
  const advisedWithout = keepsBoards ? [] : user.boardsOutOfReach();
  if (advisedWithout.length === 0) return;
  for (const { app, home } of user.notes.values()) {
    const { name: namespace, claims } = app;
    const consent = { namespace, claims, sinceMs: -Infinity, board: home, advisedWithout };
    user.oracle.consent({ ...consent, replaces: false, acceptsDamage: false })();
    user.oracle.forked(namespace);
  }
}

async function siteBack(user: User, upheavals: Upheavals, first: string): Promise<void> {
  const { stage, withoutUplink } = user;
  if (withoutUplink.size === 0) return;
  user.tell(`The site's uplink returns. ${first} reaches the voter half a minute before the others.`);
  upheavals.setUplink(first, true);
  await stage.pass(2 * stage.times.reactMs);
  for (const name of user.notes.keys()) await stage.write(name);
  for (const board of withoutUplink) upheavals.setUplink(board, true);
  withoutUplink.clear();
}
