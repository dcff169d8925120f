/** `bramble ssh` and `bramble tunnel` with the real ssh, sshd and rsync, to a board that accepts no connection. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { finished } from "#test/support/apiserver/streams/run-kubectl.ts";
import { type Lab, upLab } from "./lab.ts";
import { ownBuild } from "./lab-builds.ts";
import { boardNamespace, boardPaths, labDirectory } from "./lab-names.ts";
import { boardNamed } from "./lab-record.ts";
import { startLabSshd } from "./lab-sshd.ts";
import { processesIn } from "./namespace-processes.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-remote-access";
const scripts = join(import.meta.dirname, "../../scripts");
const folder = join(labDirectory(name), "laptop");
const auditLog = join(boardPaths(name, "b1").logs, "audit.log");
const sha = (path: string) => createHash("sha256").update(readFileSync(path)).digest("hex");
const sizeOf = (path: string) => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
const started: ChildProcessWithoutNullStreams[] = [];
let lab: Lab;

/** Starts a shell command on the laptop. */
function start(command: string): ChildProcessWithoutNullStreams {
  const env = { ...process.env, KUBECONFIG: lab.kubeconfig, PATH: `${scripts}:${process.env["PATH"]}` };
  const child = spawn("sh", ["-c", `exec ${command}`], { cwd: folder, env });
  started.push(child);
  return child;
}

/** Runs a command that must end by itself. */
async function run(command: string) {
  const child = start(`timeout 60 ${command}`);
  child.stdin.end();
  const { code, stdout, stderr } = await finished(child);
  return { code, stdout: stdout.toString(), stderr };
}

const readLog = (board: string) => readFileSync(join(boardPaths(name, board).logs, "bramble.log"), "utf8");
const listConnections = (board: string, port: number) =>
  lab.on(board)(["ss", "-Htn", "state", "established", "dport", "=", String(port)]);
const limitUplink = (board: string, rate: string) =>
  lab.on(board)(["sh", "-c", `tc qdisc replace dev eth0 root tbf rate ${rate} burst 16kb latency 20s`]);

async function startPod(pod: string): Promise<void> {
  const overrides = JSON.stringify({ apiVersion: "v1", spec: { nodeName: "b4" } });
  await lab.kubectl(["run", pod, "--image=bramble/hello:1", `--overrides=${overrides}`]);
  await lab.kubectl(["wait", "--for=condition=Ready", `pod/${pod}`, "--timeout=60s"]);
}

/** Starts an sshd on b4, which then refuses every TCP connection from other machines. */
async function prepareBoard(): Promise<void> {
  await startLabSshd(lab, "b4", folder);
  const chain = 'type filter hook input priority -10; iifname "eth0" tcp flags & (syn | ack) == syn drop;';
  await lab.on("b4")(["nft", "-f", "-"], `table inet closed {\nchain input { ${chain} }\n}\n`);
}

describe("a board that accepts no connection", { tags: "long", timeout: 240_000 }, () => {
  beforeAll(async () => {
    await removeLab(name);
    const runOptions = { b1: ["--audit-log", auditLog], b3: ["--remote-access", "none"] };
    lab = await upLab({
      name,
      boards: 4,
      voters: 3,
      bramble: true,
      systems: [],
      runOptions,
      shared: [folder],
      say: () => {},
    });
    await prepareBoard();
  });
  afterAll(async () => {
    for (const child of started) child.kill();
    await removeLab(name);
  });

  it("runs commands and copies files through each voter, and records who did", async () => {
    expect(await run("bramble ssh -F config root@b4 'hostname; exit 3'")).toMatchObject({ code: 3, stdout: "b4\n" });
    expect(await run("bramble ssh --context b2 -l root b4 -F config echo -h")).toMatchObject({
      code: 0,
      stdout: "-h\n",
      stderr: "",
    });
    expect(await run("bramble --context b3 ssh -F config b4 true")).toMatchObject({ code: 0, stderr: "" });
    expect(await run("scp -F config key.pub root@b4.bramble:/run/copied")).toMatchObject({ code: 0 });
    expect(await lab.on("b4")(["cat", "/run/copied"])).toContain("ssh-ed25519");
    expect(await lab.kubectl(["get", "events", "--field-selector=reason=RemoteAccess"])).toMatch(
      / at 10\.99\.\d+\.254 connected to sshd/,
    );
    expect(readFileSync(auditLog, "utf8")).toMatch(
      /"verb":"create".*"resource":"nodes","name":"b4".*"subresource":"ssh"/,
    );
    for (const board of ["b2", "b4"]) expect(readLog(board)).toContain("remote access");
    await waitUntil(
      "the board has closed its connections",
      10_000,
      async () => (await listConnections("b4", 22)) === "",
    );
  });

  it("explains each refusal", async () => {
    writeFileSync(join(folder, "editor"), (await run("bramble access grant editor --role admin")).stdout);
    const { address } = boardNamed(lab.record, "b4");
    const refusals = {
      "bramble ssh --kubeconfig editor -F config b4": "you have no right to use `bramble ssh` with b4",
      "bramble tunnel --kubeconfig editor b4 0:b1:80": "ClusterRole bramble:tunnel",
      "bramble ssh -F config b2": "board b2 cannot connect to sshd",
      "bramble ssh -F config b3": "board b3 refuses `bramble ssh`",
      "bramble ssh -F config b9": 'nodes "b9" not found',
      "bramble ssh -F config stranger@b4": "accept only root@b4",
      "bramble tunnel b4 0:localhost:22": "loopback",
      [`bramble tunnel b4 0:${address}:22`]: "an address of board b4 itself",
      [`env PATH=${folder} ${process.execPath} ${scripts}/../dist/bramble.cjs ssh b4`]: "this machine has no ssh",
    };
    for (const [command, words] of Object.entries(refusals)) {
      const { code, stderr } = await run(command);
      expect(stderr).toContain(words);
      expect(stderr.includes("hint:")).toBe(command.includes("stranger@"));
      expect(code).not.toBe(0);
    }
  });

  it("leads a tunnel to a device on its LAN, until the right is revoked", async () => {
    writeFileSync(join(folder, "visitor"), (await run("bramble access grant visitor --role bramble:tunnel")).stdout);
    const { address } = boardNamed(lab.record, "b2");
    const tunnel = start(`bramble tunnel --kubeconfig visitor b4 0:${address}:6443`);
    const ended = finished(tunnel);
    const [line] = await once(createInterface({ input: tunnel.stdout }), "line");
    const local = /^127\.0\.0\.1:\d+/.exec(line)?.[0];
    const answers = await Promise.all([1, 2, 3].map(() => run(`curl -sk https://${local}/livez`)));
    expect(answers.map(({ stdout }) => stdout)).toEqual(["ok", "ok", "ok"]);
    await waitUntil(
      "the board has closed its connections",
      10_000,
      async () => (await listConnections("b4", 6443)) === "",
    );
    await run("bramble access revoke grant/visitor");
    await waitUntil(
      "the tunnel refuses",
      10_000,
      async () => (await run(`curl -sk https://${local}/livez`)).code !== 0,
    );
    tunnel.kill("SIGINT");
    expect(await ended).toMatchObject({ code: 0, stderr: expect.stringContaining("Unauthorized") });
  });

  it("stays connected and reports its pods while a download fills its thin uplink", async () => {
    const link = await listConnections("b4", 8883);
    await limitUplink("b4", "128kbit");
    const download = start("bramble ssh -F config b4 cat /dev/urandom");
    let received = 0;
    download.stdout.on("data", (bytes: Buffer) => {
      received += bytes.length;
    });
    await waitUntil("the download runs", 60_000, () => received > 100_000);
    await startPod("thin");
    await waitUntil("the download goes on", 60_000, () => received > 300_000);
    const queue = await lab.on("b4")(["tc", "-s", "-j", "qdisc", "show", "dev", "eth0"]);
    download.kill();
    await limitUplink("b4", "20mbit");
    // One second of this uplink is 16,000 bytes.
    expect(JSON.parse(queue)[0].backlog).toBeLessThan(16_000);
    expect(await listConnections("b4", 8883)).toContain(link.trim().split(/\s+/)[2]);
  });

  it("takes 100 MB by rsync, through a gap in its link, the loss of voters and a stopped engine", async () => {
    writeFileSync(join(folder, "large"), randomBytes(100_000_000));
    const copy = join(folder, "copy");
    await limitUplink("b1", "32mbit");
    const rsync = finished(start(`rsync --inplace -e 'bramble ssh -F config' large root@b4:${copy}`));
    await waitUntil("the copy has begun", 60_000, () => sizeOf(copy) > 2_000_000);
    await startPod("during");
    expect(sizeOf(copy)).toBeLessThan(100_000_000);

    const home = /\.(\d):8883/.exec(await listConnections("b4", 8883))?.[1];
    await lab.unplug("b4");
    await lab.kubectl(["wait", "--for=condition=Ready=Unknown", "node/b4", "--timeout=60s"]);
    expect((await run("bramble ssh -F config b4")).stderr).toContain("board b4 is not connected to the fleet");
    const sizeInGap = sizeOf(copy);
    const engine = processesIn([boardNamespace(name, "b4")]).filter(({ command }) =>
      command.join(" ").includes("dockerd"),
    );
    expect(engine).not.toEqual([]);
    for (const { pid } of engine) process.kill(pid, "SIGKILL");
    await lab.partition(["b4"], [`b${home}`]);
    await lab.plug("b4");
    await waitUntil("the copy goes on through another home", 90_000, () => sizeOf(copy) > sizeInGap + 2_000_000);

    await lab.heal();
    await lab.kill("b1");
    expect(sizeOf(copy)).toBeLessThan(100_000_000);
    expect(await rsync).toMatchObject({ code: 0, stderr: expect.stringContaining("the link to b4 is back") });
    expect(sha(copy)).toBe(sha(join(folder, "large")));
    const withoutEngine = await run("bramble ssh -F config b4 pgrep -c dockerd");
    expect(withoutEngine).toMatchObject({ code: 1, stdout: "0\n" });
    await waitUntil(
      "the board has closed its connections",
      10_000,
      async () => (await listConnections("b4", 22)) === "",
    );
  });

  it("ends its connections when bramble restarts, and accepts new ones without an engine", async () => {
    const session = start("bramble ssh -F config b4 'echo begun; cat'");
    const ended = finished(session);
    await once(createInterface({ input: session.stdout }), "line");
    await lab.install("b4", ownBuild);
    expect(await ended).toMatchObject({ code: 255, stderr: expect.stringMatching(/b4 (has closed|no longer has)/) });
    await waitUntil("ssh works", 60_000, async () => (await run("bramble ssh -F config b4 true")).code === 0, 2_000);
  });
});
