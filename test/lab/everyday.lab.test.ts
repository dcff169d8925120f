/**
 * The life of a real Node-RED and a real PostgreSQL on one board: in Chromium at two widths without YAML, and by command. A laptop
 * with Avahi looks at their data after each step.
 *
 * @module-tag long
 */
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { recordPrefix } from "#capabilities/applications/contract/deleted/deleted-application.ts";
import { runLongCommand, searchPath } from "#platform/host/run-command.ts";
import { postgresDirectory } from "#test/support/postgres-programs.ts";
import { Owner } from "./dashboard-tasks/owner.ts";
import type { Hands } from "./everyday/hands.ts";
import { pageHands } from "./everyday/page-hands.ts";
import { terminalHands } from "./everyday/terminal-hands.ts";
import { postgresImage, writeEmptyPostgresImage, writeNodeRedImage } from "./everyday-images.ts";
import { type HomeServers, openHomeServers } from "./home-servers.ts";
import { type Lab, upLab } from "./lab.ts";
import { addLaptopWithAvahi } from "./lab-avahi.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = process.env["BRAMBLE_TEST_LAB"] ?? "test-everyday";
const folder = join(labDirectory(name), "home");
const password = 'pa$$ "word" #1';
const flows = [{ id: "hall", type: "tab", label: "Hall" }];
const mistake = "module.exports = {{\n";
const startMs = 240_000;
const slowly = { timeout: 1_200_000 };

let lab: Lab;
let laptop: readonly [string, ...string[]];
let home: HomeServers;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 1, voters: 1, bramble: true, systems: [], say: () => {} });
  mkdirSync(folder);
  for (const writeImage of [writeNodeRedImage, writeEmptyPostgresImage]) {
    await writeImage(join(folder, "image.tar"));
    await lab.load(join(folder, "image.tar"));
  }
  laptop = await addLaptopWithAvahi(lab, "laptop");
  home = await openHomeServers(lab);
  await type(`bramble alerts add webhook ${home.webUrl}/alerts`);
}, 600_000);
afterAll(async () => {
  await home?.close();
  await removeLab(name);
});

it.each([1280, 390])("an owner runs Node-RED and PostgreSQL from a page of %i px", slowly, async (width) => {
  await using browser = await openBrowser(lab);
  const owner = await Owner.signIn(lab, browser);
  await owner.page.setViewportSize({ width, height: 844 });
  await liveThrough(pageHands(owner));
  await owner.expectNoErrors();
});

it("an owner does the same by command", slowly, () => liveThrough(terminalHands(type)));

async function liveThrough(hands: Hands): Promise<void> {
  const { address } = boardNamed(lab.record, "b1");
  const objectsBefore = await listObjects();
  home.alerts.length = 0;

  await hands.deployDatabase(password);
  await hands.deployNodeRed(1800);
  await eventually(() => query("CREATE TABLE lamps AS SELECT 'hall' AS room"), startMs);
  await hands.waitForVerdict("flows", "the program listens at 1880");
  await eventually(() => expect(listOpenAlerts().join()).toContain("1800"));
  const post = `--header Content-Type:application/json --post-data '${JSON.stringify(flows)}'`;
  await type(`bramble exec flows -- busybox wget -qO- ${post} http://127.0.0.1:1880/flows`);

  await hands.changePort("flows", 1800, 1880);
  await expectData(`${address}:1880`);

  await hands.nameNodeRed();
  await expectData("flows.local");

  await type("bramble exec -i flows -- sh -c 'busybox cat >>/data/settings.js'", mistake);
  await hands.restart("flows");
  await hands.waitForVerdict("flows", "Down");
  await eventually(async () => expect(await type("bramble logs flows")).toContain("Error loading settings file"));
  await hands.editFile("flows", "settings.js", (text) => text.replace(mistake, ""));
  await expectData("flows.local");
  expect(await type("bramble exec flows -- busybox stat -c %u /data/settings.js")).toBe("1000\n");

  await hands.changeImage("db", postgresImage, "bramble/hello:1");
  await eventually(() => expect(query("SELECT 1")).rejects.toThrow());
  await hands.undo("db");
  await expectData("flows.local");

  const readStart = () => query("SELECT pg_postmaster_start_time()");
  const start = await readStart();
  await hands.restart("db");
  await eventually(async () => expect(await readStart()).not.toBe(start), startMs);
  await expectData("flows.local");
  for (const application of ["db", "flows"]) await hands.waitForVerdict(application, "Running");

  await hands.deleteWithData("flows");
  expect(await query("TABLE lamps")).toBe("hall\n");
  await hands.deleteWithData("db");
  // While the trash has an application's data, the fleet keeps a record to bring it back from.
  const record = expect.stringContaining(`secret/${recordPrefix}`);
  await eventually(async () => {
    expect((await listObjects()).filter((object) => !objectsBefore.includes(object))).toEqual([record, record]);
    expect(listOpenAlerts()).toEqual([]);
    expect(await type("bramble status")).not.toMatch(/\b(db|flows)\b/);
  });
}

function type(script: string, input?: string): Promise<string> {
  const variables = [
    `HOME=${folder}`,
    `KUBECONFIG=${lab.kubeconfig}`,
    `PATH=${dirname(brambleProgram)}:${searchPath()}`,
  ];
  return runLongCommand([...laptop, "env", "-i", `--chdir=${folder}`, ...variables, "bash", "-ec", script], input);
}

function query(sql: string): Promise<string> {
  const server = `-h ${boardNamed(lab.record, "b1").address} -U postgres`;
  return type(
    `PGCONNECT_TIMEOUT=20 PGPASSWORD='${password}' ${postgresDirectory}/bin/psql ${server} -XAtq -c "${sql}"`,
  );
}

/** Waits only for an answer: the first one must have the data. */
async function expectData(nodeRedHost: string): Promise<void> {
  const answer = await eventually(() => type(`curl -fsS -m 20 http://${nodeRedHost}/flows`), startMs);
  expect(JSON.parse(answer)).toEqual(flows);
  await eventually(() => query("SELECT 1"), startMs);
  expect(await query("TABLE lamps")).toBe("hall\n");
}

async function listObjects(): Promise<readonly string[]> {
  const kinds = "namespaces,deployments,replicasets,pods,services,ingresses,networkpolicies,configmaps,secrets,pvc,pv";
  return (await lab.kubectl(["get", kinds, "--all-namespaces", "-o", "name"])).split("\n");
}

/** The titles of the problems whose end the receiver has not been told. */
function listOpenAlerts(): readonly string[] {
  const latest = new Map(home.alerts.map((alert) => [alert.problem, alert]));
  const titles = [...latest.values()].filter(({ status }) => status === "firing").map(({ title }) => title);
  // A lab has no internet.
  return titles.filter((title) => !title.includes("cannot resolve names outside the fleet"));
}
