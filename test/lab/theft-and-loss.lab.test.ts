/**
 * A fleet with three voters loses a laptop, then all copies of the administrator's kubeconfig, then a voter.
 *
 * @module-tag long
 */
import { type ChildProcess, spawn } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { Command } from "#platform/host/child-process.ts";
import { readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { kubectlProgram } from "./kubectl.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { serverOf } from "./lab-kubeconfig.ts";
import { boardPaths } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-theft";
const voters = ["b1", "b2", "b3"];
const patiently = { timeout: 90_000, interval: 250 };
const home = mkdtempSync(join(tmpdir(), "bramble-theft-"));
const clients: ChildProcess[] = [];
let lab: Lab;

const bramble = (board: string, line: string) => lab.on(board)([brambleProgram, ...line.split(" ")]);
const dataOf = (board: string, file: string) => join(boardPaths(name, board).bramble, file);
const kubectlAt = (board: string, kubeconfig: string): Command => [
  kubectlProgram(),
  `--kubeconfig=${kubeconfig}`,
  `--server=${serverOf(boardNamed(lab.record, board))}`,
];

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
  await lab.kubectl(["create", "secret", "generic", "db", "--from-literal=password=first"]);
  const container = {
    name: "web",
    image: "bramble/hello:1",
    command: ["sleep", "3600"],
    envFrom: [{ secretRef: { name: "db" } }],
  };
  const spec = { nodeName: "b3", containers: [container] };
  await lab.kubectl(
    ["apply", "-f", "-"],
    JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "web" }, spec }),
  );
  await lab.kubectl(["wait", "--for=condition=Ready", "pod/web", "--timeout=120s"]);
});
afterAll(async () => {
  for (const client of clients) client.kill();
  await removeLab(name);
  rmSync(home, { recursive: true });
});

/** Starts a client, and resolves once it has printed something. */
async function connect([program = "", ...args]: readonly string[]): Promise<ChildProcess> {
  const client = spawn(program, args, { stdio: ["ignore", "pipe", "ignore"] });
  clients.push(client);
  let hasPrinted = false;
  client.stdout.on("data", () => {
    hasPrinted = true;
  });
  await expect.poll(() => hasPrinted, { ...patiently, message: args.join(" ") }).toBe(true);
  return client;
}

/** A watch, a shell and a forwarded port, each through another voter. */
function connectWith(kubeconfig: string): Promise<ChildProcess[]> {
  return Promise.all([
    connect([...kubectlAt("b1", kubeconfig), "get", "pods", "--watch"]),
    connect([...kubectlAt("b2", kubeconfig), "exec", "web", "--", "sh", "-c", "echo open; sleep 600"]),
    connect([...kubectlAt("b3", kubeconfig), "port-forward", "web", ":8080"]),
  ]);
}

function answersTo(kubeconfig: string, boards = voters): Promise<string[]> {
  const ask = (board: string) =>
    runCommand([...kubectlAt(board, kubeconfig), "get", "--raw", "/api/v1/namespaces/default"]);
  return Promise.all(boards.map((board) => ask(board).then(() => "served", String)));
}

const running = (these: readonly ChildProcess[]) => these.filter(({ exitCode }) => exitCode === null).length;
const fromEach = (words: string) => voters.map(() => expect.stringContaining(words));

it("cuts a lost laptop off at every voter, with its watch, shell, forwarded port and subscription", async () => {
  const laptop = join(home, "laptop");
  writeFileSync(laptop, await bramble("b1", "access grant laptop --role cluster-admin"));
  const { token = "" } = readKubeconfig(readFileSync(laptop, "utf8"), laptop);
  const broker = ["-h", boardNamed(lab.record, "b2").address, "-p", "8884", "--cafile", dataOf("b2", "pki/ca.crt")];
  const topics = ["-t", `bramble/${name}/telemetry/v1/#`];
  const subscription = await connect([
    "mosquitto_sub",
    "-V",
    "mqttv5",
    ...broker,
    "-u",
    "laptop",
    "-P",
    token,
    ...topics,
  ]);
  const open = [...(await connectWith(laptop)), subscription];
  expect(running(open)).toBe(4);

  await bramble("b2", "access revoke grant/laptop");
  await expect.poll(() => running(open), patiently).toBe(0);
  expect(await answersTo(laptop)).toEqual(fromEach("logged in"));
});

it("refuses every copy of the administrator's kubeconfig, while root on each voter keeps access", async () => {
  await expect
    .poll(async () => (await bramble("b1", "access list")).match(/admin.kubeconfig of/g), patiently)
    .toHaveLength(3);
  const copy = join(home, "copy");
  copyFileSync(dataOf("b2", "admin.kubeconfig"), copy);
  const open = await connectWith(copy);
  expect(running(open)).toBe(3);

  await bramble("b1", "access revoke user/admin --yes");
  await expect.poll(() => running(open), patiently).toBe(0);
  expect(await answersTo(copy)).toEqual(fromEach("this certificate was revoked"));
  for (const board of voters) expect(await answersTo(dataOf(board, "admin.kubeconfig"))).toEqual(fromEach("served"));
});

it("lists what a stolen voter had, refuses its kubeconfig, and asks for new keys", async () => {
  await lab.kill("b3");
  await expect
    .poll(() => bramble("b1", "get configmaps -n kube-system").catch(String), { ...patiently, interval: 3_000 })
    .toContain("lost-board-b3");
  await bramble("b1", "delete pod web --force --grace-period 0");

  const out = await bramble("b1", "boards remove b3 --stolen");
  expect(out).toMatch(/keys\/fleet .*bramble rekey/);
  expect(out).toMatch(/secret\/default\/db +a Secret of its pods/);
  expect(await answersTo(dataOf("b3", "admin.kubeconfig"), ["b1"])).toEqual([expect.stringContaining("was revoked")]);
  const status = () => bramble("b2", "status").catch(String);
  await expect.poll(status, patiently).toContain("The stolen board b3 had keys/fleet");
  expect(await status()).toContain("The stolen board b3 had secret/default/db");
});
