/**
 * A voter with labels, its own values, a pin and a claim dies. A spare card waits through a power cut, a flood and an
 * election, and takes its place with one approval.
 *
 * @module-tag long
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { messageOf } from "#lib/errors.ts";
import { formatTokenCredential, parseJoinToken } from "#lib/join-token.ts";
import { HttpsTransport } from "#platform/host/clients/https-transport.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { joinPath } from "#protocol/join-exchange.ts";
import { waitingListSchema } from "#protocol/waiting-boards.ts";
import { changeFiles } from "#test/support/git-server.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleOf, cutPower, enterBoard, installBuild, powerOn, runOn, startBramble } from "./lab-board.ts";
import { ownBuild } from "./lab-builds.ts";
import { loadImage } from "./lab-images.ts";
import { administratorOf, serverOf } from "./lab-kubeconfig.ts";
import { boardAddress, boardPaths } from "./lab-names.ts";
import { boardNamed, writeLabRecord } from "./lab-record.ts";
import { addLabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { eventually } from "./wait-until.ts";

const name = "test-replace";
let lab: Lab;

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 3, bramble: true, say: () => {} });
});
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab));
});
afterAll(() => removeLab(name));

/** Asks with the card's token and new keys until the list is full. Returns how many got onto it. */
async function flood(token: string): Promise<number> {
  const server = new URL(serverOf(boardNamed(lab.record, "b1"))).host;
  const transport = new HttpsTransport({ server, caPem: `${administratorOf(lab.record.name).ca}` });
  const asker = { serial: "flood", model: "<b>Pi</b>\u001b[2J" };
  const words = { token: formatTokenCredential(parseJoinToken(token)), node: "b3", address: "192.0.2.1", asker };
  let listed = 0;
  for (let count = 0; count < 105; count += 1) {
    const body = { ...words, role: "board", csrPem: (await createKeyAndCsr("b3")).csrPem };
    const reply = await transport.request({ method: "POST", path: joinPath, body });
    if (JSON.stringify(reply.body) === '{"pending":"waiting"}') listed += 1;
  }
  transport.close();
  return listed;
}

it("replaces a dead board from a spare card with one approval", async () => {
  const user = await addLabUser(lab, "shop");
  const inPod = async (app: string, script: string) => {
    const [pod] = await user.readyPods(1, `app=${app}`);
    return (await user.kubectl(`exec ${pod?.metadata.name} -- sh -c`, script)).trim();
  };
  const readStatus = () => user.bramble("status").catch(messageOf);
  const readList = async () => waitingListSchema.parse(JSON.parse(await user.bramble("boards waiting -o json")));

  await user.kubectl("label node b3 shop=north bramble.io/site=harbour");
  await user.kubectl("annotate node b3 bramble.io/site-alert-after=1s example.org/owner=ann");
  await user.kubectl("taint node b3 example.org/till=yes:PreferNoSchedule");
  const inShop = { nodeSelector: { shop: "north" } };
  const container = { env: [{ name: "VERSION", value: "1" }], envFrom: [{ configMapRef: { name: "till" } }] };
  await user.create(
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "till" }, data: { GREETING: "Hello" } },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "notes", annotations: { "bramble.io/copy-interval": "10s" } },
      spec: {
        storageClassName: "local-copied",
        accessModes: ["ReadWriteOnce"],
        resources: { requests: { storage: "10Mi" } },
      },
    },
  );
  await user.bramble("values set till GREETING=Moin --board b3 -n shop");
  await user.kubectl("cordon b1 b2");
  await user.create(
    sampleWorkload("DaemonSet", "till", { container, pod: inShop }),
    sampleWorkload("Deployment", "notes", {
      container: { volumeMounts: [{ name: "data", mountPath: "/data" }] },
      pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "notes" } }] },
    }),
  );
  await inPod("notes", "echo kept >/data/note");
  // The first copy begins now, so it has the note.
  await user.kubectl("uncordon b1 b2");
  expect(await inPod("till", "echo $GREETING $VERSION")).toBe("Moin 1");
  await user.bramble("rollout pin daemonset/till --board b3 -n shop");
  await user.kubectl("set env daemonset/till VERSION=2");
  await user.kubectl("wait pvc/notes --for=condition=bramble.io/Copied --timeout=180s");

  const card = join(boardPaths(name, "b4").directory, "bootfs");
  changeFiles(card, { "bramble.example.yaml": "" });
  await user.bramble(`card prepare ${card} --approval --join ${boardNamed(lab.record, "b2").address}`);
  const [token = ""] = /BR1[\w:.]+/.exec(readFileSync(join(card, "bramble.yaml"), "utf8")) ?? [];
  const { record } = lab;
  const old = boardNamed(record, "b3");
  const spare = { ...old, name: "b4", number: 4, address: boardAddress(record.subnet, 4), voter: false };
  writeLabRecord({ ...record, boards: [...record.boards, spare] });
  installBuild(record, spare, ownBuild);
  // The image's service does this. A lab's board has no systemd.
  const firstBoot = ["first-boot", "--keep-system", "--boot-dir", card];
  const boot = async () => {
    await powerOn(record, spare);
    const command = [...enterBoard(record, spare), ...brambleOf(record, spare), ...firstBoot];
    return { ended: runLongCommand(["timeout", "600", ...command]).catch(messageOf) };
  };
  await boot();
  const { id } = await eventually(async () => {
    const [board] = (await readList()).boards;
    if (board === undefined) throw new Error("no board waits");
    return board;
  });
  await eventually(() => expect(readFileSync(join(card, "bramble-error.txt"), "utf8")).toContain(`approve ${id}`));
  await expect(runOn(record, spare)([...brambleOf(record, spare), "status"])).rejects.toThrow("waits for approval");
  await expect(user.bramble(`boards approve ${id} --replaces b3`)).rejects.toThrow("b3 is online");

  await cutPower(record, spare);
  expect(await flood(token)).toBe(99);
  await eventually(async () => expect(await readStatus()).toMatch(/100 boards wait for approval/));
  expect(await readStatus()).toContain("The waiting list is full");
  await lab.kill("b3");
  await eventually(() => user.bramble("voters transfer b2"));
  const { ended } = await boot();
  await eventually(async () => expect(await user.kubectl("get node b3")).toContain("NotReady"));
  const { boards, fullTokens } = await readList();
  expect([boards.length, boards[0]?.id, boards[0]?.address, fullTokens.length]).toEqual([100, id, spare.address, 1]);
  const before = await user.client.get(nodeResource, { name: "b3" });

  const said = await user.bramble(`boards approve ${id} --replaces b3`);
  expect(said).toMatch(/has replaced b3.*bramble volume promote --board b3.*becomes a voter/s);
  expect(await ended).toContain(`b3 at ${spare.address} has joined`);
  await loadImage({ ...record, boards: [spare] }, "hello");
  await startBramble(record, spare);
  expect(await user.bramble("boards deny --all")).toBe("99 boards are denied\n");
  await eventually(async () => expect(await inPod("till", "echo $GREETING $VERSION")).toBe("Moin 1"));
  const after = await user.client.get(nodeResource, { name: "b3" });
  expect(after).toMatchObject({
    metadata: {
      labels: { shop: "north", "bramble.io/site": "harbour" },
      annotations: { "bramble.io/site-alert-after": "1s", "example.org/owner": "ann" },
    },
    spec: { podCIDR: before.spec.podCIDR, taints: [{ key: "example.org/till" }] },
    status: { addresses: expect.arrayContaining([{ type: "InternalIP", address: spare.address }]) },
  });

  await eventually(async () => expect(await readStatus()).toMatch(/notes .*Down: its data is missing/));
  expect(await user.bramble("volume promote --board b3 --yes")).toContain("from the cop");
  await eventually(async () => expect(await inPod("notes", "cat /data/note")).toBe("kept"));
  // The other boards have taken the successor's WireGuard key.
  const [till] = await user.readyPods(1, "app=till");
  await eventually(() => inPod("notes", `timeout 5 wget -qO- http://${till?.status.podIP}:8080/`));
  await eventually(async () => {
    const voters = (await user.bramble("voters list")).trim().split("\n").slice(1);
    expect(voters).toHaveLength(3);
    expect(voters[2]).toMatch(new RegExp(`^b3 .* ${spare.address}:\\d+ +(voter|leader)`));
  });

  await lab.start("b3");
  await eventually(() =>
    expect(runOn(record, old)([...brambleOf(record, old), "status"])).rejects.toThrow("or replaced by another"),
  );
  const last = await user.client.get(nodeResource, { name: "b3" });
  expect(last.status.addresses).toEqual(after.status.addresses);
  expect(await user.bramble(`boards approve ${id} --replaces b3`)).toContain("has replaced b3");
}, 900_000);
