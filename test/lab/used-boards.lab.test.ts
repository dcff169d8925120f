/**
 * Used boards: what else runs on them, their clocks, and a fleet whose clocks are wrong.
 *
 * @module-tag long
 */
import { spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { timesyncPath } from "#platform/host/doctor/clock-keeper.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { commandSucceeds, runCommand } from "#platform/host/run-command.ts";
import { signedAtMs } from "#platform/pki/validity.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { firstLine } from "./first-line.ts";
import { startsSinceBoot } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { otherContainer, otherProgram } from "./used-board.ts";

const name = "test-used";
const hourMs = 3_600_000;
const patiently = { timeout: 120_000 };
let lab: Lab;

const shell = async (board: string, script: string) => (await lab.on(board)(["sh", "-ec", script])).trim();
const readDateMs = async (board: string) => Number(await shell(board, "date +%s%3N"));
const isSynchronized = (board: string) => commandSucceeds(lab.on(board), ["test", "-e", timesyncPath]);
/** Whole hours from the machine's date. */
const hoursOff = (dateMs: number) => Math.round((dateMs - Date.now()) / hourMs) || 0;

describe("used boards", () => {
  beforeAll(async () => {
    lab = await upLab({ name, boards: 3, voters: 1, bramble: false, engines: ["b3=podman"], say: () => {} });
  });
  afterAll(() => removeLab(name));

  it("boot with the time of their power cut, and learn the true time once they have a link", async () => {
    expect(await isSynchronized("b1")).toBe(true);
    await lab.unplug("b1");
    const lastSeenMs = await readDateMs("b1");
    await lab.kill("b1");
    const cutMs = Date.now();
    // Time passes meanwhile.
    await lab.docker("b2", "restart", otherContainer.name);
    const offMs = Date.now() - cutMs;
    await lab.start("b1");
    const shownMs = await readDateMs("b1");
    expect(shownMs).toBeGreaterThan(lastSeenMs);
    expect(shownMs).toBeLessThanOrEqual(Date.now() - offMs);
    expect(await isSynchronized("b1")).toBe(false);

    await lab.plug("b1");
    await expect.poll(() => isSynchronized("b1"), patiently).toBe(true);
    const trueMs = Date.now();
    expect(await readDateMs("b1")).toBeGreaterThanOrEqual(trueMs);
  });

  it.each(["b1", "b2"])("%s has Docker's bridge and rules, a container and another program", async (board) => {
    expect(await shell(board, "iptables -S FORWARD")).toMatch(/^-P FORWARD DROP.*DOCKER-USER/s);
    expect(await shell(board, "ip -brief link show master docker0")).toMatch(/^veth/);
    await expectOthersAnswer(board);
  });

  it.each([
    { board: "b1", offset: "+30d", hours: 720 },
    { board: "b2", offset: "-1h", hours: -1 },
    { board: "b3", offset: "-2d", hours: -48 },
  ])("$board shows $offset in all its dates", async ({ board, offset, hours }) => {
    expect(hoursOff(await readDateMs(board))).toBe(0);
    await runCommand([join(import.meta.dirname, "../../scripts/lab"), "clock", board, offset, "--name", name]);
    const docker = async (...args: string[]) => (await lab.docker(board, ...args)).trim();
    const inNode = (value: string) => shell(board, `${process.execPath} -p 'String(${value})'`);
    await docker("run", "--detach", "--name=dated", "--network=none", sampleImageName, "echo", "hello");
    await expect.poll(() => docker("inspect", "--format={{.State.Status}}", "dated")).toBe("exited");
    const datesMs = {
      date: await readDateMs(board),
      file: Number(await shell(board, "touch /run/dated; stat -c %Y /run/dated")) * 1_000,
      found: Number(await shell(board, "find /run/dated -printf %C@")) * 1_000,
      node: Number(await inNode("Date.now()")),
      fileInNode: Number(await inNode('fs.statSync("/run/dated").ctimeMs')),
      started: Date.parse(await docker("inspect", "--format={{.State.StartedAt}}", "dated")),
      finished: Date.parse(await docker("inspect", "--format={{.State.FinishedAt}}", "dated")),
      logged: Date.parse((await docker("logs", "--timestamps", "dated")).replace(" hello", "")),
      event: await readStartEventMs(board, "dated"),
    };
    for (const [what, dateMs] of Object.entries(datesMs)) expect.soft(hoursOff(dateMs), what).toBe(hours);
    expect(await isSynchronized(board)).toBe(false);

    const beforeNs = process.hrtime.bigint();
    const monotonicNs = BigInt(await inNode("process.hrtime.bigint()"));
    expect(monotonicNs).toBeGreaterThan(beforeNs);
    expect(monotonicNs).toBeLessThan(process.hrtime.bigint());
  });

  it("keep the times of their files when their clock moves again", async () => {
    await lab.clock("b2", "-3h");
    const given = (Date.now() / 1_000).toFixed(3);
    await shell("b2", `touch /run/stamped; touch -d @${given} /run/given`);
    const stamped = await shell("b2", "stat -c %.3Y /run/stamped");
    await lab.clock("b2", "0");
    expect(hoursOff(await readDateMs("b2"))).toBe(0);
    expect(await isSynchronized("b2")).toBe(true);
    expect(await shell("b2", "stat -c %.3Y /run/stamped /run/given")).toBe(`${stamped}\n${given}`);
  });
});

describe("a fleet with a board that boots an hour behind", () => {
  beforeAll(async () => {
    lab = await upLab({ name, boards: 2, voters: 1, bramble: true, engines: [], say: () => {} });
    await lab.kill("b2");
    await lab.clock("b2", "-1h");
    await lab.start("b2");
  });
  afterAll(() => removeLab(name));

  async function runPod(pod: string, container: object): Promise<void> {
    const containers = [{ name: "main", image: sampleImageName, ...container }];
    const spec = { nodeName: "b2", terminationGracePeriodSeconds: 0, containers };
    await lab.kubectl(
      ["create", "-f", "-"],
      JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: pod }, spec }),
    );
  }

  const readFleetStatus = () => runCommand([brambleProgram, "status", "--kubeconfig", lab.kubeconfig]);
  const readStatus = (pod: string, field: string) =>
    lab.kubectl(["get", "pod", pod, "-o", `jsonpath={.status.containerStatuses[0].${field}}`]);

  it("lets a slow pod start, and backs off from a crashing one", async () => {
    const livenessProbe = { tcpSocket: { port: 80 }, initialDelaySeconds: 900, periodSeconds: 1, failureThreshold: 1 };
    await runPod("slow", { command: ["sleep", "86400"], livenessProbe });
    await expect.poll(() => readStatus("slow", "containerID"), patiently).not.toBe("");
    await runPod("crashing", { command: ["sh", "-c", "exit 1"] });
    // The first back-off has passed then, and so have many periods of the probe.
    await expect.poll(() => readStatus("crashing", "state.waiting.message"), patiently).toMatch(/back-off [24]0s/);
    expect(Number(await readStatus("crashing", "restartCount"))).toBeLessThanOrEqual(3);
    expect(await readStatus("slow", "restartCount")).toBe("0");
    // Its sandbox and its container.
    expect((await startsSinceBoot(lab, "b2")).filter((started) => /slow/.test(started))).toHaveLength(2);
    expect(hoursOff(await readDateMs("b2"))).toBe(-1);
  });

  it("shows how far that clock is behind, and the board's recent lines", async () => {
    await expect.poll(readFleetStatus, patiently).toContain("The clock of b2 is 60m behind the fleet's");
    await runPod("talking", { command: ["sh", "-c", "echo hello; exec sleep 86400"] });
    await expect.poll(() => lab.kubectl(["logs", "talking", "--since=10m"]), patiently).toContain("hello");
  });

  it("leaves nothing stuck after the voter's clock was 300 days ahead", async () => {
    const readDays = async (board: string) => {
      const directory = new FleetDirectory(boardPaths(name, board).bramble);
      const datesMs = [
        await directory.readClockFloor(),
        signedAtMs(new X509Certificate((await directory.readPki()).certificatePem).validToDate),
      ];
      return datesMs.map((ms = 0) => Math.round(hoursOff(ms) / 24) || 0);
    };
    const readAllDays = async () => [...(await readDays("b1")), ...(await readDays("b2"))];
    await lab.clock("b1", "+300d");
    // Both boards have saved that date, and have certificates of that day.
    await expect.poll(readAllDays, patiently).toEqual([300, 300, 300, 300]);
    await lab.kubectl([
      "create",
      "cronjob",
      "tick",
      `--image=${sampleImageName}`,
      "--schedule=* * * * *",
      "--",
      "true",
    ]);

    await lab.clock("b1", "0");
    await expect.poll(readAllDays, patiently).toEqual([0, 0, 0, 0]);
    const readLastRun = () => lab.kubectl(["get", "cronjob", "tick", "-o", "jsonpath={.status.lastSuccessfulTime}"]);
    await expect
      .poll(async () => Math.abs(hoursOff(Date.parse(await readLastRun()))), patiently)
      .toBeLessThanOrEqual(1);
    expect(await readStatus("slow", "restartCount")).toBe("0");
  });

  it.each(["b1", "b2"])("leaves the other container and program of %s alone", expectOthersAnswer);
});

/** With `--until`, Podman may end the stream before it has sent its past events. */
async function readStartEventMs(board: string, container: string): Promise<number> {
  const filters = [`--filter=container=${container}`, "--filter=event=start"];
  const host = `--host=unix://${boardPaths(name, board).engineSocket}`;
  const client = spawn("docker", [host, "events", "--since=1", ...filters, "--format={{.Time}}"], { timeout: 60_000 });
  const seconds = await firstLine(client);
  client.kill();
  return Number(seconds) * 1_000;
}

async function expectOthersAnswer(board: string): Promise<void> {
  const ask = async (port: number) =>
    (await fetch(`http://${boardNamed(lab.record, board).address}:${port}/hostname`)).text();
  const container = await lab.docker(board, "inspect", "--format={{.Config.Hostname}}", otherContainer.name);
  await expect.poll(() => ask(otherContainer.port)).toBe(container);
  await expect.poll(() => ask(otherProgram.port)).toBe(`${board}\n`);
}
