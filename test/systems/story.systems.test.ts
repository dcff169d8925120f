/** A release on Debian systems with their own kernels. `BRAMBLE_SYSTEMS=debian-13,debian-12` plays one fleet of just those. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { type Fleet, fleetOn } from "./fleet.ts";
import { cacheDirectory, prepareSystem } from "./prepare-system.ts";
import { releaseFor, writeReleaseDisk } from "./release-disk.ts";
import { story } from "./story.ts";
import { chosenFleets, type System } from "./systems.ts";
import { versionsOf, versionTable } from "./versions.ts";
import { type Board, boardOn, layLan, removeLan, startMachine } from "./virtual-machine.ts";

const fleets = chosenFleets(process.env["BRAMBLE_SYSTEMS"]);
const logs = join(cacheDirectory, "logs");
const versions: string[][] = [];
let scratch = "";
let release = "";

beforeAll(async () => {
  mkdirSync(logs, { recursive: true });
  scratch = mkdtempSync(join(tmpdir(), "bramble-systems-"));
  [release] = await Promise.all([
    releaseFor(fleets.flat(), join(scratch, "release")),
    ...fleets.flat().map(prepareSystem),
  ]);
});

afterAll(() => {
  rmSync(scratch, { recursive: true, force: true });
  console.log(`${versionTable(versions)}\n\nThe systems' consoles and journals are in ${logs}.`);
});

describe.each(fleets.map((systems) => [systems.map(({ name }) => name).join(" with "), systems] as const))(
  "%s",
  (_, [first, ...others]) => {
    const lan = `bramble-systems-${first.name}`;
    const switches: (() => Promise<void>)[] = [];
    let fleet: Fleet | undefined;
    let hasFailed = false;

    async function switchOn(system: System): Promise<Board> {
      const prepared = await prepareSystem(system);
      const releaseDisk = join(scratch, `${system.name}.release`);
      await writeReleaseDisk(releaseDisk, release, system, prepared);
      const consoleLog = join(logs, `${system.name}.console`);
      switches.push(await startMachine(lan, system, { ...prepared, releaseDisk, consoleLog }));
      return boardOn(lan, system, prepared);
    }

    beforeAll(async () => {
      await layLan(lan, [first, ...others]);
      const boards = await Promise.all([switchOn(first), ...others.map(switchOn)]);
      fleet = fleetOn(lan, boards, join(scratch, `${first.name}.kubeconfig`));
    });

    afterAll(async () => {
      for (const board of fleet?.boards ?? []) {
        writeFileSync(join(logs, `${board.name}.journal`), await board.run("journalctl").catch(messageOf));
        versions.push(await versionsOf(board).catch(() => [board.name]));
      }
      for (const switchOff of switches) await switchOff();
      await removeLan(lan);
    });

    it.each(Object.entries(story))("%s", async (_, step) => {
      // It would only wait for its deadline.
      if (hasFailed || fleet === undefined) throw new Error("not tried, because an earlier step failed");
      hasFailed = true;
      await step(fleet);
      hasFailed = false;
    });
  },
);
