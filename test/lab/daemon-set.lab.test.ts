/**
 * Three boards run a DaemonSet that a person applies with kubectl, and the pods of `bramble doctor --fleet`.
 *
 * @module-tag long
 */
import { spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { askFromPod, containersOn, podsOf, podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-daemon-set";
const boards = ["b1", "b2", "b3"];
const sample = join(import.meta.dirname, "../../config/samples/hello-daemonset.yaml");
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
});
afterAll(() => removeLab(name));

describe("three boards, all of them voters", () => {
  it("are Ready in kubectl's eyes", async () => {
    const table = await lab.kubectl(["get", "nodes", "-o", "wide"]);
    for (const { name: board, address } of lab.record.boards) {
      expect(table).toMatch(new RegExp(`^${board} +Ready .* ${address.replaceAll(".", "\\.")} `, "m"));
    }
  });

  it("run the sample on each board, where every pod hears every other's own address", async () => {
    await lab.kubectl(["apply", "-f", sample]);
    const pods = await podsOn(lab, "hello", boards);
    for (const caller of pods) {
      for (const server of pods.filter((pod) => pod !== caller)) {
        const said = await askFromPod(lab, caller.board, server.address);
        expect(said).toContain(`hello from ${server.name} on ${server.board}, to ${caller.address}`);
      }
    }
  });

  it("roll a changed template over all boards, and `rollout status` ends by itself", async () => {
    const before = await podsOf(lab, "hello");
    await lab.kubectl(["set", "env", "daemonset/hello", "GREETING=again"]);
    expect(await lab.kubectl(["rollout", "status", "daemonset/hello", "--timeout=90s"])).toContain(
      "successfully rolled out",
    );
    const after = await podsOn(lab, "hello", boards);
    expect(after.filter(({ name: pod }) => before.some((old) => old.name === pod))).toEqual([]);
  });

  it("run a DaemonSet with a node selector where the label is, and only there", async () => {
    await lab.kubectl(["label", "node", "b2", "camera=yes"]);
    const camera = (await readFile(sample, "utf8"))
      .replaceAll("hello\n", "camera\n")
      .replace("- name: camera", "- name: hello")
      .replace(
        "      terminationGracePeriodSeconds",
        '      nodeSelector:\n        camera: "yes"\n      terminationGracePeriodSeconds',
      );
    await lab.kubectl(["apply", "-f", "-"], camera);
    await podsOn(lab, "camera", ["b2"]);
    await lab.kubectl(["label", "node", "b3", "camera=yes"]);
    await podsOn(lab, "camera", ["b2", "b3"]);
    await lab.kubectl(["label", "node", "b2", "camera-"]);
    await podsOn(lab, "camera", ["b3"]);
  });

  it("keep no container of a deleted DaemonSet", async () => {
    await lab.kubectl(["delete", "daemonset", "hello", "camera"]);
    await waitUntil("every container is gone", 60_000, async () => {
      const left = await Promise.all(boards.map((board) => containersOn(lab, board, "--all")));
      return left.flat().length === 0;
    });
    expect(await podsOf(lab, "hello")).toEqual([]);
    expect(await containersOn(lab, "b1")).toEqual([]);
  });
});

describe("bramble doctor --fleet", () => {
  /** The LAN's resolver, which knows no name. It ends with its board. */
  const resolver = `
import os, socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("", 53))
if os.fork() == 0:
    os.setsid()
    os.closerange(0, 3)
    while True:
        query, client = server.recvfrom(1500)
        server.sendto(query[:2] + bytes([0x81, 0x83]) + query[4:], client)`;

  beforeAll(async () => {
    await lab.on("b1")(["python3", "-c", resolver]);
  });

  function doctor() {
    const args = ["doctor", "--fleet", "--kubeconfig", lab.kubeconfig];
    return spawnSync(brambleProgram, args, { encoding: "utf8", timeout: 100_000 });
  }

  it("passes every check, also on a cordoned board, and leaves nothing behind", async () => {
    await lab.kubectl(["cordon", "b2"]);
    const { status, stdout, stderr } = doctor();
    expect(status, stdout + stderr).toBe(0);
    for (const board of boards) expect(stdout).toMatch(new RegExp(`^${board} +ready.*( +ok){7}$`, "m"));
    expect(stdout).toMatch(/^b2 +ready, cordoned/m);
    expect(await lab.kubectl(["get", "namespaces,storageclasses,pv", "-o", "name"])).not.toMatch(/doctor|pvc-/);
    for (const board of boards) expect(await containersOn(lab, board, "--all")).toEqual([]);
  });

  it("names the board whose firewall drops WireGuard", async () => {
    const rules = "table ip wall { chain in { type filter hook input priority 0; udp dport 51820 drop; }; }";
    await lab.on("b3")(["nft", "-f", "-"], `${rules}\n`);
    const { status, stdout, stderr } = doctor();
    expect(status, stdout + stderr).toBe(1);
    expect(stdout).toMatch(/^b3: connections to and from pods of other boards fail.*51820/ms);
  });
});
