/**
 * Each of two boards runs its own copy of a project of global services: its names and its order of starts.
 *
 * @module-tag long
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-siblings";
const boards = ["b1", "b2"];
const soon = { timeout: 90_000, interval: 1_000 };
let scratch = "";
let lab: Lab;

/** The database answers with its board and version, and only some seconds after its start. */
const composeFile = (version: number, spreading: string) => `
x-common: &common
  image: bramble/hello:1
  deploy: {mode: global, ${spreading}}
  restart: always
  stop_grace_period: 1s
  environment: {BOARD: "{{.Node.Hostname}}", VERSION: "${version}"}
services:
  db:
    <<: *common
    container_name: store
    networks: {default: {aliases: [sql]}}
    ports: ["8091:8080", "8092:8080"]
    command: [sh, -c, 'rm -f /www/who; sleep 4; echo $$BOARD-$$VERSION >/www/who; exec httpd -f -p 0.0.0.0:8080 -h /www']
    healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1:8080/who"], interval: 1s, retries: 60}
  migrate:
    <<: *common
    restart: "no"
    depends_on: {db: {condition: service_healthy}}
    command: [sh, -c, 'sleep 3; wget -qO- http://db:8080/who']
  till:
    <<: *common
    depends_on: {db: {condition: service_healthy}, migrate: {condition: service_completed_successfully}}
    links: ["db:ledger"]
    extra_hosts: ["board:host-gateway"]
    command: [sh, -c, 'echo "start $$VERSION: $$(busybox timeout 3 wget -qO- http://db:8080/who)"; exec sleep 9999']
  screen:
    <<: *common
    network_mode: host
    environment: {BOARD: "{{.Node.Hostname}}"}
    command: [sh, -c, 'echo $$BOARD-screen >/www/who; exec httpd -f -p 0.0.0.0:8093 -h /www']
  report:
    <<: *common
    environment: {}
    deploy: {placement: {constraints: [node.hostname == b1]}}
    command: [sleep, "9999"]
`;

const bramble = (line: string) => runTool([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);

async function apply(version: number, spreading = ""): Promise<void> {
  changeFiles(scratch, { "shop/compose.yaml": composeFile(version, spreading) });
  await bramble(`apply -f ${join(scratch, "shop")}`);
}

/** Asks the board's engine, which also answers without a link. Empty if the container does not run. */
async function findContainer(board: string, service: string): Promise<string> {
  const filter = `label=bramble.io/container=${service}`;
  return (await lab.docker(board, "ps", "-q", "--filter", filter)).trim();
}

async function inside(board: string, service: string, line: string): Promise<string> {
  return lab.docker(board, "exec", await findContainer(board, service), "sh", "-c", `(${line}) 2>/dev/null; true`);
}

/** Calls each place several times, and returns the different answers. */
async function call(board: string, service: string, ...places: string[]): Promise<string[]> {
  const once = "busybox timeout 2 wget -qO- http://$place/who || echo failed $place";
  const line = `for place in ${places.join(" ")}; do for n in $(busybox seq 12); do ${once}; done; done`;
  return [...new Set((await inside(board, service, line).catch(String)).trim().split("\n"))].sort();
}

async function lookUp(board: string, service: string, question: string): Promise<string[]> {
  const output = await inside(board, service, `nslookup -type=a ${question}`);
  return [...new Set(output.match(/(?<=^Address: )[\d.]+$/gm))];
}

/** Waits until each till has logged that its board's database answered at its start. */
async function expectStarts(version: number): Promise<void> {
  for (const board of boards) {
    const readLastLine = async () =>
      (await lab.docker(board, "logs", "--tail=1", await findContainer(board, "till")).catch(String)).trim();
    await expect.poll(readLastLine, soon).toBe(`start ${version}: ${board}-${version}`);
  }
}

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-siblings-"));
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
  await apply(1);
}, 600_000);
afterAll(async () => {
  await removeLab(name);
  rmSync(scratch, { recursive: true, force: true });
});

it("keeps the calls of global services on their board, by every name", async () => {
  for (const board of boards) await expect.poll(() => call(board, "till", "db:8080"), soon).toEqual([`${board}-1`]);
  const names = ["db", "store", "sql", "ledger", "db.shop_default", "db.shop"].map((host) => `${host}:8080`);
  for (const board of boards) {
    expect(await call(board, "till", ...names, "board:8091", "board:8092")).toEqual([`${board}-1`]);
    expect(await call(board, "db", "db:8080")).toEqual([`${board}-1`]);
    expect(await call(board, "screen", "db:8080", "127.0.0.1:8091")).toEqual([`${board}-1`]);
    expect(await call(board, "till", "screen:8093")).toEqual([`${board}-screen`]);
    expect(await lookUp(board, "till", "db 127.0.0.11")).toEqual([expect.stringMatching(/^10\.43\./)]);
  }
});

it("lists all boards for a replicated caller, and under tasks.NAME", async () => {
  await expect.poll(() => lookUp("b1", "report", "db 127.0.0.11"), soon).toHaveLength(2);
  expect(await lookUp("b2", "till", "tasks.db 127.0.0.11")).toHaveLength(2);
  expect(await call("b2", "till", "tasks.db:8080")).not.toContain("failed tasks.db:8080");
});

it("spreads the calls only while the service has an endpoint_mode, and restarts nothing for that", async () => {
  const before = await findContainer("b1", "till");
  await apply(1, "endpoint_mode: dnsrr");
  await expect.poll(() => lookUp("b1", "till", "db 127.0.0.11"), soon).toHaveLength(2);
  await expect.poll(() => inside("b1", "till", "cat /etc/resolv.conf"), soon).toContain("search n-");
  await apply(1);
  await expect.poll(() => lookUp("b1", "till", "db 127.0.0.11"), soon).toHaveLength(1);
  await expect.poll(() => call("b1", "till", "db:8080"), soon).toEqual(["b1-1"]);
  expect(await findContainer("b1", "till")).toBe(before);
});

it("leads a BoardJob to a published port of its own board's service", async () => {
  const script = "for n in 1 2 3 4 5 6 7 8; do wget -qO- http://db:8080/who; done; exec sleep 9999";
  const flags = ["-n", "shop", "--image", "bramble/hello:1", "--kubeconfig", lab.kubeconfig];
  await runTool([brambleProgram, "create", "boardjob", "dump", ...flags, "--", "sh", "-c", script]);
  for (const board of boards) {
    const readLog = async () => lab.docker(board, "logs", await findContainer(board, "run")).catch(String);
    await expect.poll(readLog, soon).toBe(`${board}-1\n`.repeat(8));
  }
  await bramble("delete boardjob dump -n shop");
});

it("starts each till after its own board's database and migration, also in an update", async () => {
  await expectStarts(1);
  await apply(2);
  await expectStarts(2);
  for (const board of boards) {
    const readTime = async (service: string, field: string) => {
      const ids = await lab.docker(board, "ps", "-alq", "--filter", `label=bramble.io/container=${service}`);
      return Date.parse((await lab.docker(board, "inspect", "-f", `{{.State.${field}}}`, ids.trim())).trim());
    };
    expect(await readTime("till", "StartedAt")).toBeGreaterThan(await readTime("migrate", "FinishedAt"));
    expect(await readTime("migrate", "StartedAt")).toBeGreaterThan(await readTime("db", "StartedAt"));
  }
});

it("keeps the order, and finds the board's own database, after a boot without a link", async () => {
  await lab.on("b2")(["sync"]);
  await lab.partition(["b1"], ["b2"]);
  await lab.kill("b2");
  await lab.start("b2");
  await expect.poll(() => call("b2", "till", "db:8080", "sql:8080"), soon).toEqual(["b2-2"]);
  await expectStarts(2);
  await lab.heal();
});

it("fails the call if the board has no database", async () => {
  await lab.kubectl(["taint", "node", "b1", "repair=yes:NoSchedule"]);
  await lab.kubectl("delete pods -n shop -l app.kubernetes.io/name=db --field-selector spec.nodeName=b1".split(" "));
  await expect.poll(() => call("b1", "till", "tasks.db:8080"), soon).toEqual(["b2-2"]);
  expect(await call("b1", "till", "db:8080")).toEqual(["failed db:8080"]);
});
