/**
 * A site of two boards whose only way out is a proxy with a password, and a voter to which only port 443 leads.
 *
 * @module-tag long
 */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runLongCommand } from "#platform/host/run-command.ts";
import {
  dockerArchive,
  file,
  makeImage,
  noise,
  shellLayer,
} from "#test/support/capabilities/images/board/made-image.ts";
import { containersOn, podsOf } from "./fleet-view.ts";
import { runIn } from "./in-namespace.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, startBramble } from "./lab-board.ts";
import { startFleet, waitUntilReady } from "./lab-fleet.ts";
import { boardPaths, labDirectory, lanNamespace, siteNamespace } from "./lab-names.ts";
import { writeProgram } from "./lab-package.ts";
import { labProxy, startLabProxy } from "./lab-proxy.ts";
import { boardNamed } from "./lab-record.ts";
import { startLabSshd } from "./lab-sshd.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-one-port";
const host = "fleet.example.org";
const site = ["b2", "b3"];
const proxy = `${labProxy.address}:${labProxy.port}`;
const folder = join(labDirectory(name), "laptop");
const layerBytes = 8_000_000;
let lab: Lab;
let voter: string;

const local = (line: string) => runLongCommand([brambleProgram, ...line.split(" ")]);
const bramble = (line: string) => local(`${line} --kubeconfig ${lab.kubeconfig}`);
const kubectl = (line: string, input?: string) => lab.kubectl(line.split(" "), input);
const shell = (board: string, script: string, input?: string) => lab.on(board)(["sh", "-c", script], input);
const onBoard = (board: string, line: string) =>
  shell(board, `${boardPaths(name, board).program} ${line} 2>&1 || true`);
const annotationOf = (board: string, key: string) =>
  kubectl(`get node ${board} -o jsonpath={.metadata.annotations.bramble\\.io/${key}}`);
const waysOfSite = async () => (await Promise.all(site.map((board) => annotationOf(board, "link-way")))).join("");
const setRouter = (rules: string) =>
  runIn(siteNamespace(name, "s1"))(
    ["nft", "-f", "-"],
    `add table inet closed\ndelete table inet closed\ntable inet closed {\nchain through {\ntype filter hook forward priority -10\n${rules}\n}\n}\n`,
  );

function setProxy(board: string, password: string): Promise<string> {
  const line = `httpProxy: http://${labProxy.user}:${password}@${proxy}\n`;
  return shell(board, "mkdir -p /etc/bramble; cat >/etc/bramble/config.yaml", line);
}

async function joinAt(board: string, server: string): Promise<string> {
  const token = (await bramble("token create")).split("\n")[0];
  const own = `--name ${board} --address ${boardNamed(lab.record, board).address} --label bramble.io/site=shop`;
  return onBoard(board, `join ${server} --token ${token} ${own}`);
}

/** Loads a version whose large layer is new, runs it on all boards, and returns the bytes that the site has received. */
async function rollOut(version: string, receiver: string): Promise<number> {
  const image = await makeImage([
    shellLayer(),
    [file("version", version), file("program", noise(version, layerBytes))],
  ]);
  writeFileSync(join(folder, "shop.tar"), await dockerArchive(image, `shop:${version}`));
  const before = await lab.bytes("s1");
  await bramble(`image load ${folder}/shop.tar --board ${receiver}`);
  const labels = { app: "shop" };
  const command = ["sh", "-c", "cat /version; echo; sleep 9999"];
  const pod = { terminationGracePeriodSeconds: 0, containers: [{ name: "main", image: `shop:${version}`, command }] };
  const updateStrategy = { rollingUpdate: { maxUnavailable: "100%" } };
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod }, updateStrategy };
  const daemonSet = { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "shop" }, spec };
  await kubectl("apply -f -", JSON.stringify(daemonSet));
  await eventually(async () => {
    const logs = await Promise.all((await podsOf(lab, "shop")).map((each) => kubectl(`logs ${each.name}`)));
    expect(logs.map((log) => log.trim())).toEqual([version, version, version]);
  });
  return (await lab.bytes("s1")).received - before.received;
}

describe("a site behind a proxy", { timeout: 400_000 }, () => {
  beforeAll(async () => {
    await removeLab(name);
    const runOptions = { b1: ["--server-name", `${host}:443`] };
    const fleet = { boards: 3, voters: 1, sites: 1, bramble: false, systems: [], runOptions };
    lab = await upLab({ name, ...fleet, package: { version: "1.0.0", trialSeconds: 40 }, say: () => {} });
    mkdirSync(folder);
    voter = boardNamed(lab.record, "b1").address;
    const forward = (hook: string) =>
      `chain ${hook} {\ntype nat hook ${hook} priority -100\nip daddr ${voter} tcp dport 443 dnat to ${voter}:6443\n}\n`;
    await runIn(lanNamespace(name))(
      ["nft", "-f", "-"],
      `table ip forwarded {\n${forward("prerouting")}${forward("output")}}\n`,
    );
    await startLabProxy(lab.record, `${voter} ${host}`);
    await setRouter(
      `ct state established accept\nip daddr ${labProxy.address} tcp dport ${labProxy.port} accept\ndrop`,
    );
    await startFleet({ ...lab.record, boards: lab.record.boards.slice(0, 1) }, [], () => {});
  }, 400_000);
  afterAll(() => removeLab(name));

  it("is told which proxy refuses it, and why", async () => {
    await setProxy("b2", "wrong-password");
    const refused = await joinAt("b2", `${host}:443`);
    expect(refused).toContain(`the proxy ${proxy} refuses the login`);
    expect(refused).not.toContain("wrong-password");
    await setProxy("b2", labProxy.password);
    expect(await joinAt("b2", host)).toContain(`the proxy ${proxy} forbids connections to ${host}:6443`);
  });

  it("joins, and says that its pods reach no other site", async () => {
    for (const board of site) {
      await setProxy(board, labProxy.password);
      expect(await joinAt(board, `${host}:443`)).toContain("has joined the fleet");
      await startBramble(lab.record, boardNamed(lab.record, board));
    }
    await waitUntilReady(lab.record, lab.record.boards);
    const way = `${host}:443, through the proxy ${proxy}`;
    await eventually(async () =>
      expect(await annotationOf("b2", "health")).toMatch(`reaches the fleet only at ${way}`),
    );
    expect(await kubectl("get nodes -o jsonpath={..taints}")).toBe("");
    expect(await onBoard("b2", "doctor")).toContain(`this board reaches the fleet at ${way}`);
    expect(await onBoard("b2", "status")).toMatch(/b2.* Ready/);
  });

  it("gets a loaded image and its update, each once for the site", async () => {
    for (const version of ["1", "2"]) {
      const received = await rollOut(version, "b1");
      expect(received).toBeGreaterThan(layerBytes);
      expect(received).toBeLessThan(1.6 * layerBytes);
    }
  });

  it("gives an image that was loaded there to the rest of the fleet", async () => {
    await rollOut("3", "b3");
  });

  it("gives shells in pods and on boards", async () => {
    const [, pod] = await podsOf(lab, "shop");
    expect(await kubectl(`exec -i ${pod?.name} -- sh`, "cat /version")).toBe("3");
    await startLabSshd(lab, "b3", folder);
    const proxyCommand = `ProxyCommand=${brambleProgram} ssh --kubeconfig ${lab.kubeconfig} --stdio %h`;
    const ssh = ["ssh", "-F", join(folder, "config"), "-o", proxyCommand, "b3.bramble", "hostname"] as const;
    expect(await runLongCommand(ssh)).toBe("b3\n");
  });

  it("is upgraded, and restarts no container", async () => {
    const containers = () => Promise.all(site.map((board) => containersOn(lab, board)));
    await local(`release keygen ${folder}/farm`);
    await bramble(`upgrade trust ${folder}/farm.pub`);
    const release = join(folder, "release");
    const program = join(release, `bramble-linux-${process.arch}`);
    mkdirSync(release);
    writeProgram(program, "1.1.0");
    appendFileSync(program, "# so that the file travels in many pieces\n".repeat(100_000));
    await local(`release sign ${release} --key ${folder}/farm.key --as 1.1.0`);
    const before = await containers();
    expect(await bramble(`upgrade --to ${release}`)).toContain("3 of 3 boards run 1.1.0");
    expect(await containers()).toEqual(before);
  });

  it("leaves the proxy when port 443 opens, and that when all ports do", async () => {
    for (const board of site) await shell(board, `echo ${voter} ${host} >>/etc/hosts`);
    await lab.uplink("s1", { isOnly443: true });
    await setRouter("");
    const direct = JSON.stringify({ kind: "apiPort", server: `${host}:443` });
    await eventually(async () => expect(await waysOfSite()).toBe(direct + direct));
    await eventually(async () =>
      expect(await shell("b2", "curl -ksS -m 3 https://10.43.0.1/version")).toMatch("gitVersion"),
    );
    await lab.uplink("s1", { isOnly443: false });
    await eventually(async () => expect(await waysOfSite()).toBe(""));
    await eventually(async () => expect(await annotationOf("b2", "health")).not.toMatch(/OnePortOnly|Tunnel|Relay/));
    const [pod] = await podsOf(lab, "shop");
    await eventually(() => shell("b2", `busybox ping -c1 -W1 ${pod?.address}`));
  });

  it("shows the proxy's password nowhere", async () => {
    const logs = ["b1", ...site].map((board) =>
      readFileSync(join(boardPaths(name, board).logs, "bramble.log"), "utf8"),
    );
    expect(logs.join() + (await kubectl("get nodes,events -A -o json"))).not.toContain(labProxy.password);
  });
});
