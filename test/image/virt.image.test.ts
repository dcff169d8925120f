/** The image for QEMU's `virt`, from its recipe to a pod that returns after a loss of power, and through upgrades of its system. */
import { createHash } from "node:crypto";
import {
  copyFileSync,
  createReadStream,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { slotArguments, slotBootDirectory } from "#scripts/image/boot-texts.ts";
import { type BuiltImage, buildImage } from "#scripts/image/build-image.ts";
import { layoutOf } from "#scripts/image/layout.ts";
import { readRecipe } from "#scripts/image/recipe.ts";
import { debForArm64 } from "#scripts/image/release-package.ts";
import { sampleImageName, writeSampleImage } from "#scripts/sample-image.ts";
import { type Lab, upLab } from "#test/lab/lab.ts";
import { brambleProgram } from "#test/lab/lab-board.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { bootPartitionOf } from "./boot-partition.ts";
import { imagesDirectory as out, workDirectory } from "./image-work.ts";
import { makeSystemRelease } from "./system-release.ts";
import {
  bootsIn,
  layVirtualCable,
  plugVirtualCable,
  secureShell,
  startVirtualBoard,
  type VirtualBoard,
} from "./virtual-board.ts";

const labName = "image";
const consoleLog = join(out, "virt.console.log");
const timesLog = join(out, "virt.times.log");
/** Emulated, on a machine that has other things to do. */
const bootMs = 900_000;
const podMs = 300_000;
/** Each question starts kubectl, which takes the processor from the emulator. */
const askEveryMs = 4_000;
/** Larger than the image, as a card is. */
const cardBytes = 8_000_000_000;

const recipe = readRecipe("virt");
const scratch = mkdtempSync(join(tmpdir(), "bramble-virt-"));
const card = join(scratch, "card.img");
const key = join(scratch, "key");
const ownerKey = join(scratch, "owner");
const startedAtMs = performance.now();
let lab: Lab;
let built: BuiltImage;
let board: VirtualBoard | undefined;
let address = "";
let token = "";
let flashedRoot = "";

beforeAll(async () => {
  mkdirSync(out, { recursive: true });
  for (const log of [consoleLog, timesLog]) writeFileSync(log, "");
  lab = await upLab({ name: labName, boards: 1, voters: 1, bramble: true, say: note });
  address = `10.99.${lab.record.subnet}.100`;
  await layVirtualCable(labName);
  await runCommand(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key]);
});

afterAll(async () => {
  if (board?.hasPower === true) await board.cutPower();
  await removeLab(labName);
  rmSync(scratch, { recursive: true });
});

describe("the image for QEMU's virt", () => {
  it("is built from Debian's packages and bramble's", async () => {
    built = await buildImage({
      board: "virt",
      out,
      deb: debForArm64(),
      work: workDirectory,
      raw: true,
      say: note,
    });
    copyFileSync(built.image, card);
    truncateSync(card, cardBytes);
    flashedRoot = await rootDigest();
  }, 3_600_000);

  it(
    "boots, joins the fleet by the file on its card, and takes the token off it",
    async () => {
      const printed = await lab.on("b1")([brambleProgram, "token", "create"]);
      token = printed.split("\n")[0] ?? "";
      await bootPartitionOf(card, recipe).write("bramble.yaml", bootFile());
      board = startVirtualBoard(labName, card, consoleLog);
      note("power");
      await waitUntil(`the board is Ready (see ${consoleLog})`, bootMs, isReady, askEveryMs);
      note("joined and Ready");
      const labels = JSON.parse(await lab.kubectl(["get", "node", "attic-1", "-o", "jsonpath={.metadata.labels}"]));
      expect(labels).toMatchObject({ zone: "attic", "kubernetes.io/arch": "arm64" });
    },
    bootMs + 60_000,
  );

  it(
    "lets in who has the key, with its partition grown and its token gone",
    async () => {
      const onBoard = secureShell(address, key);
      await waitUntil(
        "the board answers by SSH",
        bootMs,
        () =>
          onBoard("true").then(
            () => true,
            () => false,
          ),
        1_000,
      );
      const boot = await onBoard("cat /boot/firmware/bramble.yaml");
      expect(boot).toContain("hostName: attic-1");
      expect(boot).not.toContain(token);
      expect(await onBoard("ls /boot/firmware")).not.toContain("bramble-error.txt");
      const dataMib = Number((await onBoard("df --output=size -BM /data")).replace(/\D+/g, ""));
      expect(dataMib).toBeGreaterThan(2_000);
      expect(await onBoard("hostname")).toBe("attic-1\n");
      expect(await onBoard("swapon --show")).toBe("");
      expect(await onBoard("findmnt --noheadings --output OPTIONS /boot/firmware")).toMatch(/^ro,/);
      const units = await onBoard("systemctl list-units --failed --plain --no-legend");
      expect(units).toBe("");
      note((await onBoard("uname -a")).trim());
      note(`on the board: ${(await onBoard("free -m")).split("\n")[1] ?? ""}`);
      note((await onBoard("systemd-analyze time || true")).trim());
    },
    bootMs + 60_000,
  );

  it(
    "runs a pod that kubectl reads and enters, and that another board reaches over the mesh",
    async () => {
      const onBoard = secureShell(address, key);
      const busybox = join(scratch, "busybox");
      await runCommand(["sh", "-c", `base64 -d >${busybox}`], await onBoard("base64 /bin/busybox"));
      const archive = join(scratch, "hello.tar");
      await writeSampleImage(archive, { busybox, architecture: "arm64" });
      await onBoard("base64 -d | docker load", readFileSync(archive).toString("base64"));
      await lab.kubectl(["apply", "-f", "-"], podManifest);
      note("pod applied");
      await waitUntil("the pod is Ready", podMs, isPodReady, askEveryMs);
      note("pod Ready");
      expect(await lab.kubectl(["exec", "hello", "--", "busybox", "uname", "-m"])).toBe("aarch64\n");
      expect(await lab.kubectl(["logs", "hello"])).toContain("a pod on an arm64 board");
      const podAddress = await lab.kubectl(["get", "pod", "hello", "-o", "jsonpath={.status.podIP}"]);
      expect(await lab.on("b1")(["curl", "-sS", "--max-time", "30", `http://${podAddress}:8080/`])).toContain(
        "hello from hello on attic-1",
      );
      note("kubectl exec, kubectl logs and a request over WireGuard answered");
    },
    podMs + 120_000,
  );

  it(
    "has its pod back after a loss of power, and not a byte of its root was written",
    async () => {
      await board?.cutPower();
      note("power cut");
      expect(await rootDigest()).toBe(flashedRoot);
      expect(await bootPartitionOf(card, recipe).read("bramble.yaml")).not.toContain(token);
      await waitUntil("the fleet notices", podMs, async () => !(await isReady()), askEveryMs);
      board = startVirtualBoard(labName, card, consoleLog);
      note("power again");
      await waitUntil(`the board is Ready again (see ${consoleLog})`, bootMs, isReady, askEveryMs);
      note("Ready again");
      const returned = () =>
        lab.kubectl(["exec", "hello", "--", "hostname"]).then(
          (name) => name === "hello\n",
          () => false,
        );
      await waitUntil("the pod is back", podMs, returned, askEveryMs);
      note("pod back");
      const uid = await lab.kubectl(["get", "pod", "hello", "-o", "jsonpath={.metadata.uid}"]);
      expect(uid).not.toBe("");
    },
    bootMs + 2 * podMs + 120_000,
  );
});

describe("bramble upgrade of that board's system", () => {
  const good = "90.0.0";
  const broken = "91.0.0";
  let before = "";
  let bootSeconds = 0;
  const status = async () => JSON.parse(await bramble("upgrade", "status", "-o", "json"));
  const attic = async () => (await status()).boards.find(({ name }: { name: string }) => name === "attic-1");

  it("installs a good system in the other slot, and confirms it", async () => {
    const onBoard = secureShell(address, key);
    await runLongCommand([brambleProgram, "release", "keygen", ownerKey]);
    await bramble("upgrade", "trust", `${ownerKey}.pub`);
    await lab.kubectl(["exec", "hello", "--", "sh", "-c", "echo claimed >/claim/x; echo hosted >/host/x"]);
    await onBoard("echo changed >/etc/motd");
    before = await belongings();
    expect(before).toContain("claimed\nhosted\n");
    const release = await releaseOf(good, { "/etc/motd": "the new system's\n" });

    const shown = consoleFromNow();
    note("upgrade");
    note(await bramble("upgrade", "--to", release));
    // On a busy machine, the emulated board may be away for a moment. The command then ends, and the board follows later.
    await waitUntil("the board has upgraded", 2 * bootMs, async () => (await attic()).state === "Done", 5_000);
    expect(bootsIn(shown())).toEqual(["B on trial"]);
    expect(await onBoard("/usr/lib/bramble-image/slots show; cat /etc/motd")).toBe("B none\nthe new system's\n");
    expect(await belongings()).toBe(before);
    expect(await onBoard("systemctl list-units --failed --plain --no-legend; pgrep -x rauc; ls /run/*.pem; true")).toBe(
      "",
    );
    bootSeconds = Number.parseInt(await onBoard("cat /proc/uptime"), 10);
  });

  it("returns without any link from a system whose engine does not start, and tells why", async () => {
    // As long as the good system took, and not the recipe's quarter of an hour.
    const { path, text } = slotArguments({ ...recipe, trialSeconds: bootSeconds + 60 });
    const release = await releaseOf(broken, {
      "/etc/docker/daemon.json": '{"no-such-option": true}',
      [`/${slotBootDirectory}/${path}`]: text,
    });
    const shown = consoleFromNow();
    note("upgrade");
    await bramble("upgrade", "--to", release, "--no-wait");
    await waitUntil("the new system boots", 2 * bootMs, async () => bootsIn(shown()).length > 0, 200);
    await plugVirtualCable(labName, false);
    note("on trial, without a cable");
    await waitUntil("the board boots again", 2 * bootMs, async () => bootsIn(shown()).length > 1, 1_000);
    note("returned");
    expect(bootsIn(shown())).toEqual(["A on trial", "B"]);

    await plugVirtualCable(labName, true);
    await waitUntil("the board reports its return", bootMs, async () => (await attic()).state === "Returned", 5_000);
    note((await attic()).message);
    expect((await attic()).message).toMatch(/91\.0\.0 was undone, and 90\.0\.0 runs again: .*engine/i);
    expect((await status()).phase).toBe("Stopped");
    await waitUntil("the pod is back", podMs, () => belongings().then(Boolean, () => false), 5_000);
    expect(await belongings()).toBe(before);
  });
});

function bramble(...args: string[]): Promise<string> {
  return runLongCommand(["env", `KUBECONFIG=${lab.kubeconfig}`, brambleProgram, ...args]);
}

function releaseOf(version: string, files: Readonly<Record<string, string>>): Promise<string> {
  return makeSystemRelease({ recipe, image: built.image, version, files, secretKey: `${ownerKey}.key` }, scratch);
}

/** The board's identity, its volumes and its images. */
async function belongings(): Promise<string> {
  const files = "/var/lib/bramble/identity.json /etc/machine-id /etc/hostname /etc/ssh/ssh_host_ed25519_key";
  return [
    await lab.kubectl(["get", "node/attic-1", "pod/hello", "-o", "jsonpath={.items[*].metadata.uid}"]),
    await lab.kubectl(["exec", "hello", "--", "cat", "/claim/x", "/host/x"]),
    await secureShell(address, key)(`sha256sum ${files} && docker images --quiet --no-trunc ${sampleImageName}`),
  ].join("\n");
}

function consoleFromNow(): () => string {
  const read = () => readFileSync(consoleLog, "latin1");
  const { length } = read();
  return () => read().slice(length);
}

/** The story with its times: for people, and kept beside the image. */
function note(line: string): void {
  const text = `${((performance.now() - startedAtMs) / 1_000).toFixed(0).padStart(6)} s  ${line}`;
  console.log(text);
  writeFileSync(timesLog, `${text}\n`, { flag: "a" });
}

function bootFile(): string {
  return `fleet:
  address: ${lab.record.boards[0]?.address}
  token: ${token}
hostName: attic-1
labels: {zone: attic}
network: {address: ${address}/24}
sshKeys:
  - ${readFileSync(`${key}.pub`, "utf8").trim()}
`;
}

const podManifest = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: hello}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: hello}
spec:
  nodeSelector: {zone: attic}
  terminationGracePeriodSeconds: 1
  containers:
    - name: hello
      image: ${sampleImageName}
      imagePullPolicy: IfNotPresent
      command: [sh, -c, "echo a pod on an arm64 board; exec httpd -f -p 0.0.0.0:8080 -h /www"]
      env:
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      readinessProbe: {httpGet: {path: /, port: 8080}, timeoutSeconds: 20}
      volumeMounts: [{name: claim, mountPath: /claim}, {name: host, mountPath: /host}]
  volumes:
    - {name: claim, persistentVolumeClaim: {claimName: hello}}
    - {name: host, hostPath: {path: /var/lib/hello, type: DirectoryOrCreate}}
`;

async function isReady(): Promise<boolean> {
  return hasCondition("node", "attic-1");
}

async function isPodReady(): Promise<boolean> {
  return hasCondition("pod", "hello");
}

async function hasCondition(kind: string, name: string): Promise<boolean> {
  const path = 'jsonpath={.status.conditions[?(@.type=="Ready")].status}';
  return (await lab.kubectl(["get", kind, name, "--ignore-not-found", "-o", path])) === "True";
}

/** Of the root partition's bytes as they lie on the card. */
async function rootDigest(): Promise<string> {
  const [, root] = layoutOf(recipe).partitions;
  const hash = createHash("sha256");
  const range = { start: root.offsetBytes, end: root.offsetBytes + root.sizeBytes - 1 };
  for await (const chunk of createReadStream(card, range)) hash.update(chunk);
  return hash.digest("hex");
}
