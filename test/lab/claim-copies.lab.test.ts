/**
 * A claim with a copy loses its board, its network and its directory, and is taken along by a drain. b1 is the only voter,
 * and keeps no copies.
 *
 * @module-tag long
 */

import { spawn } from "node:child_process";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { startsSinceBoot } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";
import { waitUntil } from "./wait-until.ts";

const name = "test-claim-copies";
const dataOn = (board: string) => boardPaths(name, board).bramble;
const volumesOn = (board: string) => `${dataOn(board)}/volumes`;
let lab: Lab;
let volume: string;

const kubectl = (line: string, object?: object) => lab.kubectl(line.split(" "), object && JSON.stringify(object));
const bramble = (line: string) => runCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const inPod = (script: string) => lab.kubectl(["exec", "deployment/notes", "--", "sh", "-c", script]);
const boardOfVolume = () => kubectl(`get pv ${volume} -o jsonpath={.metadata.labels.bramble\\.io/board}`);
const otherThan = (board: string) => (board === "b2" ? "b3" : "b2");
const writersOn = async (board: string) =>
  (await lab.docker(board, "ps", "--quiet", "--filter", "label=bramble.io/role=app")).split("\n").filter(Boolean);
const until = (what: string, timeoutMs: number, check: () => Promise<boolean>) =>
  waitUntil(what, timeoutMs, () => check().catch(() => false), 500);
const hasReason = (reason: string) =>
  until(`the claim is ${reason}`, 90_000, async () => {
    const path = '{.status.conditions[?(@.type=="bramble.io/Copied")].reason}';
    return (await kubectl(`get pvc notes -o jsonpath=${path}`)) === reason;
  });

/** Writes a note, and waits until the copy has it. */
async function noteAndCopy(note: string): Promise<void> {
  await until("the pod takes a note", 60_000, async () => (await inPod(`echo ${note} > /data/note`)) === "");
  const keeper = otherThan(await boardOfVolume());
  const copied = () => lab.on(keeper)(["cat", `${volumesOn(keeper)}/.copy-${volume}/files/note`]);
  await until("the copy has the note", 60_000, async () => (await copied()) === `${note}\n`);
  await hasReason("Copied");
}

const answersOn = (board: string, timeoutMs: number) =>
  until(`the application answers on ${board}`, timeoutMs, async () => {
    const address = await kubectl("get service notes -o jsonpath={.spec.clusterIP}");
    const answer = await lab.on("b1")(["curl", "--silent", "--max-time", "1", `http://${address}/board`]);
    return answer === `${board}\n`;
  });

async function noteAside(board: string): Promise<string> {
  let claim = "";
  await until("the data put aside has a claim", 60_000, async () => {
    [claim = ""] = new RegExp(`notes-aside-${board}-\\d+(?= +Bound)`).exec(await kubectl("get pvc")) ?? [];
    return claim !== "";
  });
  const path = `${volumesOn(board)}/${await kubectl(`get pvc ${claim} -o jsonpath={.spec.volumeName}`)}`;
  const note = await lab.on(board)(["cat", `${path}/note`]);
  await kubectl(`delete pvc ${claim}`);
  await until(
    "it goes with its claim",
    30_000,
    async () => !(await lab.on(board)(["ls", volumesOn(board)])).includes("aside"),
  );
  return note;
}

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 3, voters: 1, bramble: true, say: () => {} });
  await kubectl("cordon b1");
  const labels = { app: "notes" };
  const annotations = { "bramble.io/copy-interval": "10s", "bramble.io/promote-after": "20s" };
  const storage = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } };
  const container = {
    name: "notes",
    image: "bramble/hello:1",
    command: ["sh", "-c", "echo $BOARD > /data/board; trap exit TERM; httpd -p 8080 -h /data; sleep 86400 & wait"],
    env: [{ name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
    livenessProbe: { exec: { command: ["true"] }, periodSeconds: 2, timeoutSeconds: 10, failureThreshold: 1 },
  };
  const pod = { containers: [container], volumes: [{ name: "data", persistentVolumeClaim: { claimName: "notes" } }] };
  const metadata = { name: "notes" };
  const items = [
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...metadata, annotations },
      spec: { ...storage, storageClassName: "local-copied" },
    },
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
    },
    {
      apiVersion: "v1",
      kind: "Service",
      metadata,
      spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
    },
  ];
  await kubectl("apply -f -", { apiVersion: "v1", kind: "List", items });
  await hasReason("Copied");
  volume = await kubectl("get pvc notes -o jsonpath={.spec.volumeName}");
});
afterAll(() => removeLab(name));

it("an unchanged volume writes nothing, and its copy stays young", async () => {
  await noteAndCopy("first");
  const keeper = otherThan(await boardOfVolume());
  const ageSeconds = async () => Number(/\((\d+)s old\)/.exec(await bramble("volume status"))?.[1]);
  const state = async () => [
    await kubectl("get pv,pvc -o jsonpath={.items[*].metadata.resourceVersion}"),
    // A new board's Node still changes for other reasons, such as its list of images.
    await kubectl("get nodes -o jsonpath={.items[*].metadata.annotations.bramble\\.io/volume-copies}"),
    await lab.on(keeper)(["find", volumesOn(keeper), `${dataOn(keeper)}/copies`, "-printf", "%p %C@\n"]),
  ];
  const nextPass = async () => {
    await until("the copy ages", 30_000, async () => (await ageSeconds()) >= 6);
    await until("a pass confirms it", 30_000, async () => (await ageSeconds()) < 6);
  };
  await nextPass();
  const before = await state();
  await nextPass();
  await nextPass();
  expect(await state()).toEqual(before);
  expect(await kubectl("get pods -o jsonpath={.items[*].status.containerStatuses[0].restartCount}")).toBe("0");
});

it("the application answers within 2 minutes of its board's death, and does not start there again", async () => {
  const lost = await boardOfVolume();
  const lostMs = Date.now();
  await lab.kill(lost);
  await answersOn(otherThan(lost), 120_000);
  console.log(`answers ${(Date.now() - lostMs) / 1_000} s after the power cut, with promote-after: 20s`);
  expect(await inPod("cat /data/note")).toBe("first\n");

  await lab.start(lost);
  expect(await noteAside(lost)).toBe("first\n");
  expect(await startsSinceBoot(lab, lost)).toEqual([]);
  await noteAndCopy("second");
}, 300_000);

it("after a partition there is one writer, and both sets of data exist", async () => {
  const cutOff = await boardOfVolume();
  const other = otherThan(cutOff);
  await lab.partition([cutOff], ["b1", other]);
  const [writer = ""] = await writersOn(cutOff);
  await lab.docker(cutOff, "exec", writer, "sh", "-c", "echo cut off > /data/note");
  await answersOn(other, 120_000);
  expect(await inPod("cat /data/note; echo promoted > /data/note")).toBe("second\n");
  await lab.heal();
  expect(await noteAside(cutOff)).toBe("cut off\n");
  await until("the old pod has ended", 60_000, async () => (await writersOn(cutOff)).length === 0);
  expect(await inPod("cat /data/note")).toBe("promoted\n");
}, 300_000);

it("a drain takes the claim along, and loses nothing", async () => {
  await noteAndCopy("third");
  const board = await boardOfVolume();
  await inPod("echo last > /data/note");
  expect(await bramble(`drain ${board}`)).toContain(`notes has moved from ${board} to ${otherThan(board)}`);
  await answersOn(otherThan(board), 60_000);
  expect(await inPod("cat /data/note")).toBe("last\n");
  await kubectl(`uncordon ${board}`);
}, 300_000);

it("a drain takes a retained volume and data put aside along, after its command was killed", async () => {
  await noteAndCopy("aside");
  const board = await boardOfVolume();
  const other = otherThan(board);
  const metadata = { name: "old" };
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } };
  const command = ["sh", "-c", "echo retained > /data/note"];
  const pod = {
    nodeName: board,
    restartPolicy: "Never",
    containers: [{ name: "a", image: "bramble/hello:1", command, volumeMounts: [{ name: "old", mountPath: "/data" }] }],
    volumes: [{ name: "old", persistentVolumeClaim: { claimName: "old" } }],
  };
  await kubectl("create -f -", { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec });
  await kubectl("create -f -", { apiVersion: "v1", kind: "Pod", metadata, spec: pod });
  await until("the pod has written", 60_000, async () => (await kubectl("get pod old")).includes("Completed"));
  const retained = await kubectl("get pvc old -o jsonpath={.spec.volumeName}");
  await kubectl(`patch pv ${retained} -p {"spec":{"persistentVolumeReclaimPolicy":"Retain"}}`);
  await kubectl("delete pod/old pvc/old");
  await bramble("volume promote notes --force --yes");
  expect(await bramble("volume status")).toMatch(new RegExp(`${retained} +default/old +${board}`));

  const drain = spawn(brambleProgram, ["drain", board, "--kubeconfig", lab.kubeconfig], { stdio: "ignore" });
  const ofDrain = (field: string) => kubectl(`get node ${board} -o jsonpath={.status.drain.${field}}`);
  await until("the drain has begun", 60_000, async () => (await ofDrain("id")) !== "").finally(() =>
    drain.kill("SIGKILL"),
  );
  await until("the drain has ended", 120_000, async () => (await ofDrain("phase")) !== "Draining");
  expect(await ofDrain("phase"), await ofDrain("message")).toBe("Drained");
  expect(await kubectl(`get pv -l bramble.io/board=${board} -o name`)).toBe("");
  const [aside = ""] = /notes-aside-\S+/.exec(await kubectl("get pvc")) ?? [];
  const asideVolume = await kubectl(`get pvc ${aside} -o jsonpath={.spec.volumeName}`);
  const notes = [retained, asideVolume].map((directory) => `${volumesOn(other)}/${directory}/note`);
  expect(await lab.on(other)(["cat", ...notes])).toBe("retained\naside\n");
  await kubectl(`patch pv ${retained} -p {"spec":{"persistentVolumeReclaimPolicy":"Delete"}}`);
  await kubectl(`delete pvc ${aside}`);
  await kubectl(`uncordon ${board}`);
  await noteAndCopy("last");
}, 300_000);

it("a damaged copy is repaired: by itself, on request, and before a move", async () => {
  await inPod("for name in 1 2 3; do head -c 50000 /dev/urandom > /data/photo-$name; done");
  await noteAndCopy("photos");
  const photosOn = (board: string) => lab.on(board)(["sh", "-ec", `cd ${volumesOn(board)}/${volume}; cksum photo-*`]);
  const photos = await photosOn(await boardOfVolume());
  const keeper = otherThan(await boardOfVolume());
  const inCopy = (script: string) =>
    lab.on(keeper)(["sh", "-ec", `cd ${volumesOn(keeper)}/.copy-${volume}/files; ${script}`]);
  // Only a line without a doubt keeps an ordinary pass from reading the file.
  await until("the photos are old", 30_000, async () => (await inCopy("find photo-3 -newermt '-3 seconds'")) === "");
  await noteAndCopy("old photos");
  await inCopy("rm photo-1");
  await until("the claim has an event", 90_000, async () =>
    (await kubectl("get events --field-selector reason=CopyRepaired")).includes('"photo-1" is missing'),
  );
  expect(await bramble("volume verify notes")).toBe(`The copy on ${keeper} is sound.\n`);
  await inCopy("rm photo-1; : >photo-2; dd if=/dev/zero of=photo-3 bs=4096 seek=3 count=1 conv=notrunc status=none");
  await bramble(`volume move notes --to ${keeper}`);
  await answersOn(keeper, 60_000);
  expect(await photosOn(keeper)).toBe(photos);
}, 300_000);

it("a volume that has lost its directory does not begin empty, and a person promotes the copy", async () => {
  await kubectl("annotate pvc notes --overwrite bramble.io/promote-after=never");
  await noteAndCopy("fourth");
  const board = await boardOfVolume();
  await lab.on(board)(["mv", `${volumesOn(board)}/${volume}`, `${dataOn(board)}/lost`]);
  await kubectl("delete pods --all");
  await hasReason("DataMissing");
  await expect(bramble("volume promote notes")).rejects.toThrow("confirm with --yes");
  expect(await writersOn(board)).toEqual([]);
  await lab.on(otherThan(board))(["rm", `${volumesOn(otherThan(board))}/.copy-${volume}/files/board`]);
  await expect(bramble("volume promote notes --yes")).rejects.toThrow('is damaged ("board" is missing)');
  expect(await bramble("volume status")).toContain("damaged");
  expect(await bramble("volume promote notes --yes --force")).toMatch(/has everything up to .*\nLost with/);
  await answersOn(otherThan(board), 60_000);
  expect(await inPod("cat /data/note")).toBe("fourth\n");
}, 300_000);

it("two claims of one pod come back from one moment, are promoted by one command, and move with one stop", async () => {
  const names = ["files", "db"];
  const labels = { app: "pair" };
  const loop =
    "n=$(wc -l </db/index || echo 0); while :; do n=$((n+1)); echo >/files/$n; echo $n >>/db/index; sleep 0.2; done";
  const container = {
    name: "pair",
    image: "bramble/hello:1",
    command: ["sh", "-c", `trap exit TERM; echo $(wc -l </db/index) $(ls /files | wc -l) >/db/found; ${loop}`],
    volumeMounts: names.map((claim) => ({ name: claim, mountPath: `/${claim}` })),
  };
  const volumes = names.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  const template = { metadata: { labels }, spec: { containers: [container], volumes } };
  const storage = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "10Mi" } } };
  const items = [
    ...names.map((claim) => ({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: claim },
      spec: storage,
    })),
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "pair" },
      spec: { selector: { matchLabels: labels }, template },
    },
  ];
  const says = (claim: string, text: string) =>
    until(`${claim} says "${text}"`, 90_000, async () => {
      return (await kubectl(`get pvc ${claim} -o jsonpath={.status.conditions[*].message}`)).includes(text);
    });
  const podBoard = () =>
    kubectl("get pods -l app=pair --field-selector status.phase=Running -o jsonpath={.items[*].spec.nodeName}");
  /** The application writes each file just before its line of the index. */
  const expectOneMomentOn = async (board: string) => {
    await until(`the pod runs on ${board}`, 90_000, async () => (await podBoard()) === board);
    const found = await kubectl("exec deployment/pair -- cat /db/found");
    const [lines = 0, files = 0] = found.split(" ").map(Number);
    expect(lines).toBeGreaterThan(0);
    expect([lines, lines + 1]).toContain(files);
  };
  await kubectl("apply -f -", { apiVersion: "v1", kind: "List", items });
  await kubectl("annotate pvc files bramble.io/copies=1 bramble.io/copy-interval=10s");
  await says("files", "its pods also need db, without copies");
  await kubectl("annotate pvc db bramble.io/copies=1");
  await says("db", "renewed every 10s, and less than 80s old; it is copied together with files");

  const lost = await podBoard();
  await lab.kill(lost);
  await says("db", `${lost} is offline`);
  expect(await bramble("volume promote db --yes")).toMatch(/^db is promoted together with files.* show one moment/);
  expect(await bramble("volume promote files --yes")).toContain("There is nothing to promote");
  await expectOneMomentOn(otherThan(lost));

  await lab.start(lost);
  await says("db", `the copy on ${lost} is renewed`);
  expect(await bramble(`volume move files --to ${lost}`)).toMatch(/files has moved.*\n.*db has moved/);
  await expectOneMomentOn(lost);
  expect((await kubectl("get events --field-selector reason=SuccessfulCreate")).match(/pod: pair-/g)).toHaveLength(3);
  await kubectl("delete deployment/pair");
  const claims = (await kubectl("get pvc -o name"))
    .split("\n")
    .filter((claim) => /\/(db|files|notes-aside)/.test(claim));
  await kubectl(`delete ${claims.join(" ")}`);
}, 400_000);

it("the copy goes with its claim", async () => {
  await hasReason("Copied");
  await kubectl("delete deployment/notes pvc/notes");
  await until("the volume is gone", 60_000, async () => (await kubectl("get pv -o name")) === "");
  for (const board of ["b2", "b3"])
    expect(await lab.on(board)(["ls", "-A", "--ignore=.marker-*", "--ignore=.position-*", volumesOn(board)])).toBe(
      ".trash\n",
    );
}, 300_000);
