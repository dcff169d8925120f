/**
 * The programs and containers of used boards keep their ports, and published ports answer over IPv6.
 *
 * @module-tag long
 */
import { spawn } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { brambleProcess } from "./bramble-process.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, enterBoard } from "./lab-board.ts";
import { startFleet } from "./lab-fleet.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { podNetworks } from "./probe-pods.ts";
import { removeLab } from "./remove-lab.ts";
import { otherContainer, otherProgram } from "./used-board.ts";
import { eventually } from "./wait-until.ts";

const name = "test-taken-ports";
const boards = ["b1", "b2"];
const freePort = 8300;
/** Held by a container on b2 only. */
const movingPort = 8400;
const patiently = { timeout: 120_000, interval: 1_000 };
let lab: Lab;
/** Everything that the visitors of the older program and container got instead of their answer. */
const wrongAnswers: string[] = [];
let visits = 0;
let visiting: Promise<void> | undefined;
let isOver = false;

const addressOf = (board: string) => boardNamed(lab.record, board).address;
const shell = (board: string, script: string) =>
  runLongCommand(["env", ...enterBoard(lab.record, boardNamed(lab.record, board)), "sh", "-ec", script]);
/** Returns all output in one line, whatever the exit code. */
const bramble = async (line: string) =>
  (await shell("b1", `${brambleProgram} ${line} 2>&1 || true`)).replaceAll(/\s+/g, " ");
const printPage = "http.get(process.argv[1], (reply) => reply.pipe(process.stdout))";
const askFrom = (board: string, host: string, port: number, path = "/") =>
  lab
    .on(board)([process.execPath, "-e", printPage, `http://${host}:${port}${path}`])
    .catch(String);

/** Uses a new connection, because the kernel decides only once for each. */
function ask(board: string, port: number, path = "/"): Promise<string> {
  return new Promise<string>((resolve, reject) => {
    get({ host: addressOf(board), port, path, agent: false }, (reply) => resolve(text(reply))).on("error", reject);
  }).catch(String);
}

async function visitOthers(expected: readonly { board: string; port: number; answer: string }[]): Promise<void> {
  while (!isOver) {
    for (const { board, port, answer } of expected) {
      const got = await ask(board, port, "/hostname");
      if (got !== answer) wrongAnswers.push(`${board}:${port} ${got}`);
      visits += 1;
    }
    await pause(200);
  }
}

beforeAll(async () => {
  await removeLab(name);
  const systems = ["b2=debian-testing"];
  lab = await upLab({ name, boards: 2, voters: 1, bramble: false, engines: [], systems, say: () => {} });
  await lab.docker("b2", "run", "--detach", "--name=old-wiki", `--publish=${movingPort}:80`, otherContainer.image);
  const expected = [];
  for (const board of boards) {
    const answer = await lab.docker(board, "inspect", "--format={{.Config.Hostname}}", otherContainer.name);
    await eventually(async () => expect(await ask(board, otherContainer.port, "/hostname")).toBe(answer));
    expected.push({ board, port: otherContainer.port, answer });
    expected.push({ board, port: otherProgram.port, answer: `${board}\n` });
  }
  visiting = visitOthers(expected);
  await startFleet(lab.record, [], () => {});
}, 600_000);
afterAll(async () => {
  isOver = true;
  await visiting;
  await removeLab(name);
}, 120_000);

it("an apply leaves them their ports, and says so", { timeout: 600_000 }, async () => {
  const file = join(labDirectory(name), "compose.yaml");
  const ports = [`${otherProgram.port}:8080`, `${otherContainer.port}:8080`, `${movingPort}:8080`, `${freePort}:8080`];
  const web = { image: sampleImageName, ports: [...ports, `${freePort}:5300/udp`] };
  writeFileSync(file, JSON.stringify({ name: "shop", services: { web } }));
  expect(await bramble(`apply -f ${file}`)).toContain("service/web-ports created");
  for (const board of boards) await expect.poll(() => ask(board, freePort), patiently).toContain("hello from");
  await expect.poll(() => ask("b1", movingPort), patiently).toContain("hello from");

  const applied = await bramble(`apply -f ${file}`);
  expect.soft(applied).toContain("Warning: board b1 leaves port 8200/TCP to the program busybox: stop that");
  expect.soft(applied).toContain("Warning: board b2 leaves port 8384/TCP to Docker's container family-album");
  const finding = "Docker's container family-album has port 8384/TCP, so Service shop/web-ports does not answer there";
  expect.soft(await bramble("describe service web-ports -n shop")).toContain(`board b2: ${finding}`);
  await expect.poll(() => bramble("status"), patiently).toContain(finding);
  expect.soft(await bramble("doctor")).toContain("the part ports reports PortTaken");
  expect.soft(await askFrom("b1", addressOf("b2"), otherProgram.port, "/hostname")).toBe("b2\n");
  expect.soft(await askFrom("b1", "127.0.0.1", otherProgram.port, "/hostname")).toBe("b1\n");
  expect(wrongAnswers).toEqual([]);
});

it("a published port answers at every IPv6 address, over TCP and UDP", { timeout: 600_000 }, async () => {
  // A later test needs this container to have been gone for a minute.
  await lab.docker("b2", "rm", "--force", "old-wiki");
  await shell("b1", "ip address add fd00:99::1/64 dev eth0 nodad");
  await shell("b2", "ip address add fd00:99::2/64 dev eth0 nodad; ip address add fd00:99::22/64 dev eth0 nodad");
  const [network] = Object.values({ ...(await podNetworks(lab, "b1")), ...(await podNetworks(lab, "b2")) });
  // The image has no server for UDP, so this one runs in the pod's network.
  const server = `const s = dgram.createSocket("udp4").on("message", (m, c) => s.send("echo " + m, c.port, c.address)).bind(5300)`;
  const echo = spawn("nsenter", [`--net=${network}`, process.execPath, "-e", server], { stdio: "ignore" });
  onTestFinished(() => void echo.kill());
  // A connected socket takes an answer only from the address that it has asked.
  const client = `const s = dgram.createSocket("udp6").on("message", (m) => { console.log(String(m)); process.exit(); });
    s.connect(${freePort}, process.argv[1], () => s.send("hi")); setTimeout(process.exit, 5000)`;
  for (const [from, to] of [
    ["b2", "fd00:99::1"],
    ["b1", "fd00:99::2"],
    ["b1", "fd00:99::22"],
  ] as const) {
    await expect.poll(() => askFrom(from, `[${to}]`, freePort), patiently).toContain("hello from");
    await expect.poll(() => lab.on(from)([process.execPath, "-e", client, to]), patiently).toBe("echo hi\n");
  }
});

it("a host port spares a program on loopback", { timeout: 600_000 }, async () => {
  await shell("b2", "busybox httpd -p 127.0.0.53:8500 -h /etc");
  const containers = [{ name: "dns", image: sampleImageName, ports: [{ containerPort: 8080, hostPort: 8500 }] }];
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "dns" }, spec: { nodeName: "b2", containers } };
  await lab.kubectl(["create", "--validate=false", "-f", "-"], JSON.stringify(pod));
  await expect.poll(() => ask("b2", 8500), patiently).toContain("hello from dns");
  expect(await askFrom("b2", "127.0.0.53", 8500, "/hostname")).toBe("b2\n");
});

it("a port is taken once its container has gone", { timeout: 600_000 }, async () => {
  await expect.poll(() => ask("b2", movingPort), patiently).toContain("hello from");
  const readNode = () => lab.kubectl(["get", "node", "b2", "-o", "jsonpath={.metadata.annotations}"]);
  await expect.poll(readNode, patiently).not.toContain("old-wiki");
});

it("an upgrade keeps a port that a Service has, and names the program behind it", { timeout: 600_000 }, async () => {
  const record = join(boardPaths(name, "b2").bramble, "port-conflicts.json");
  expect(readFileSync(record, "utf8")).toContain("family-album");
  expect(wrongAnswers).toEqual([]);
  await lab.kubectl(["delete", "service", "web-ports", "-n", "shop"]);
  await lab.kubectl([
    "expose",
    "deployment",
    "web",
    "-n",
    "shop",
    "--name=old",
    "--type=LoadBalancer",
    "--port=8600",
    "--target-port=8080",
  ]);
  await expect.poll(() => ask("b2", 8600), patiently).toContain("hello from");
  const pid = brambleProcess(name, "b2");
  process.kill(pid, "SIGSTOP");
  await shell("b2", "busybox httpd -p 0.0.0.0:8600 -h /etc");
  // Earlier releases have no such record.
  rmSync(record);
  process.kill(pid, "SIGKILL");
  await expect
    .poll(() => lab.kubectl(["get", "events", "-n", "shop", "--field-selector=reason=ProgramCutOff"]), patiently)
    .toContain("Service shop/old has port 8600/TCP, and gets the clients of the program busybox");
  expect(await ask("b2", 8600)).toContain("hello from");
});

it("they answer throughout, and after an uninstall", { timeout: 600_000 }, async () => {
  const pid = brambleProcess(name, "b1");
  // Its parent would start it again.
  process.kill(Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]), "SIGKILL");
  process.kill(pid, "SIGTERM");
  await expect.poll(() => existsSync(`/proc/${pid}`), patiently).toBe(false);
  await shell("b1", `${brambleProgram} uninstall --yes`);
  expect(await shell("b1", "nft list tables")).not.toContain("bramble");
  const before = visits;
  await expect.poll(() => visits, patiently).toBeGreaterThan(before + 8);
  expect(wrongAnswers).toEqual([]);
});
