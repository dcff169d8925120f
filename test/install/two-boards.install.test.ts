/** A release on two new Debian systems: installed, a fleet, upgraded, and gone again. */
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { writeSampleImage } from "#scripts/sample-image.ts";
import { bootDebian, type DebianRoot, layLan, makeDebianArchive, removeLan } from "./debian-root.ts";

const repository = join(import.meta.dirname, "../..");
const install = ["bash", "/release/install.sh"] as const;

/**
 * What may differ afterwards, because the distribution's own programs wrote it. The engine's own state is named file by
 * file where it matters: no container and no image of bramble's may be left in it.
 */
const distributions = [
  // dpkg notes what it did; purging does not take that back.
  /^\/var\/log\/dpkg\.log$/,
  /^\/var\/log\/journal\//,
  // apt's index of its package lists, made when the installer looks for an optional package.
  /^\/var\/cache\/apt\//,
  /^\/var\/lib\/(docker|containerd)\//,
  /^\/var\/lib\/systemd\/(timers|linger|catalog|deb-systemd-helper-enabled)/,
  /^\/var\/tmp\/systemd-private-/,
  /^\/var\/lib\/dpkg\/(status-old|info$)/,
];

let scratch = "";
const boards: DebianRoot[] = [];
const before = new Map<string, readonly string[]>();

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-install-"));
  const release = join(scratch, "release");
  const archive = process.env["BRAMBLE_DEBIAN_ARCHIVE"] || join(scratch, "debian.tar");
  const flags = ["--arch", process.arch, "--out", release, "--compression", "gzip", "--no-figures"];
  await runTool([join(repository, "node_modules/node/bin/node"), join(repository, "scripts/release.ts"), ...flags]);
  await writeSampleImage(join(release, "hello.tar"));
  if (!existsSync(archive)) await makeDebianArchive(archive);
  await layLan();
  for (const index of [1, 2]) {
    const board = await bootDebian(archive, scratch, index);
    boards.push(board);
    // The image is the user's: it is there before, and stays.
    cpSync(release, join(board.directory, "release"), { recursive: true });
    await board.run("docker", "load", "--input", "/release/hello.tar");
    before.set(board.name, await board.files());
  }
});

afterAll(async () => {
  for (const board of boards) await board.stop();
  await removeLan();
  rmSync(scratch, { recursive: true, force: true });
});

/** They are there once the first part has gone well. */
function twoBoards(): readonly [DebianRoot, DebianRoot] {
  const [first, second] = boards;
  if (first === undefined || second === undefined) throw new Error("the systems did not boot");
  return [first, second];
}

const containersOf = async (board: DebianRoot) =>
  (await board.run("docker", "ps", "--quiet", "--no-trunc")).split("\n").sort();

describe("a release, on Debian systems without a link to the distribution", () => {
  it("makes a fleet of the first board, and does nothing when it is run again", async () => {
    const [first] = twoBoards();
    const said = await first.run(...install);
    expect(said).toContain("b1 is a voter of the fleet bramble (asked 10.98.77.1:6443), and Ready.");
    const again = await first.run(...install);
    expect(again).toMatch(/is installed already[\s\S]*belongs to a fleet already[\s\S]*and Ready\./);
  });

  it("takes a second board into it by token", async () => {
    const [first, second] = twoBoards();
    const token = /BR1\S+/.exec(await first.run("bramble", "token", "create"))?.[0] ?? "";
    const said = await second.run("env", "BRAMBLE_JOIN=10.98.77.1", `BRAMBLE_TOKEN=${token}`, ...install);
    expect(said).toContain("b2 is a board of the fleet bramble (asked 10.98.77.1:6443), and Ready.");
    expect(await first.run("bramble", "get", "nodes")).toMatch(/b1 +Ready[\s\S]*b2 +Ready/);
  });

  it("runs pods under the limits of its service, which outlive a restart, a crash and an upgrade", async () => {
    const [first] = twoBoards();
    writeFileSync(join(first.directory, "release/app.yaml"), app);
    await first.run("bramble", "apply", "-f", "/release/app.yaml");
    await first.run("bramble", "rollout", "status", "daemonset/app", "--timeout", "120s");
    const pod = /\S+/.exec((await first.run("bramble", "get", "pods", "-o", "name")).replaceAll("pod/", ""))?.[0] ?? "";
    expect(await first.run("bramble", "exec", pod, "--", "cat", "/secret/word")).toBe("rosebud");
    const containers = await containersOf(first);
    expect(containers.length).toBeGreaterThan(2);

    await first.run("systemctl", "restart", "bramble");
    await first.run("bramble", "status", "--wait", "120s");
    expect(await containersOf(first)).toEqual(containers);

    await first.run("systemctl", "kill", "--kill-who=main", "--signal=SIGKILL", "bramble");
    await first.run("bramble", "status", "--wait", "120s");
    expect(await containersOf(first)).toEqual(containers);

    const process = () => first.run("systemctl", "show", "bramble", "--property=MainPID");
    const old = await process();
    await first.run("sh", "-c", "dpkg --install /release/bramble_*.deb");
    await first.run("bramble", "status", "--wait", "120s");
    expect(await process()).not.toBe(old);
    expect(await containersOf(first)).toEqual(containers);
  });

  it("ends pods in their order when the engine restarts, and starts them again", async () => {
    const [first] = twoBoards();
    writeFileSync(join(first.directory, "release/orderly.yaml"), orderly);
    await first.run("bramble", "apply", "-f", "/release/orderly.yaml");
    const isReady = "until bramble get pod orderly | grep -q '2/2 *Running'; do sleep 1; done";
    await first.run("timeout", "120", "sh", "-c", isReady);
    await first.run("systemctl", "restart", "docker");
    expect(await first.run("cat", "/srv/orderly/log")).toBe("hook\nmain\nsidecar\n");
    await first.run(
      "timeout",
      "120",
      "sh",
      "-c",
      "until bramble get pod orderly | grep -q '2/2 *Running *2 '; do sleep 1; done",
    );
    expect(await first.run("systemctl", "is-active", "bramble-pods")).toBe("active\n");
    await first.run("bramble", "delete", "-f", "/release/orderly.yaml");
    await first.run("rm", "-r", "/srv/orderly");
  });

  it("gives a pod that is not root its claim, its settings and its secrets", async () => {
    const [first] = twoBoards();
    writeFileSync(join(first.directory, "release/grafana.yaml"), grafana);
    await first.run("bramble", "apply", "-f", "/release/grafana.yaml");
    const isRunning = "until bramble get pod grafana | grep -q Running; do sleep 1; done";
    await first.run("timeout", "120", "sh", "-c", isRunning);
    const inside = (script: string) => first.run("bramble", "exec", "grafana", "--", "sh", "-c", script);
    expect(await inside("cat /etc/grafana/grafana.ini /etc/grafana/provisioning/farm.yaml")).toBe("[server]farm");
    expect(await inside("cat /run/secrets/grafana/password; ls -lL /run/secrets/grafana")).toMatch(
      /^s3cret[\s\S]*-r--r----- +1 0 +472 /,
    );
    expect(await inside("echo 1 > /var/lib/grafana/db; ls -ln /var/lib/grafana")).toMatch(/ 472 +472 .* db/);
    expect(await first.run("bramble", "logs", "grafana")).toBe("started by 472\n");
    await first.run("bramble", "delete", "-f", "/release/grafana.yaml");
  });

  it("is started again when its process hangs", async () => {
    const [first] = twoBoards();
    const dropIn = "/run/systemd/system/bramble.service.d";
    await first.run("mkdir", "-p", dropIn);
    await first.run("sh", "-c", `printf '[Service]\\nWatchdogSec=6s\\n' >${dropIn}/short.conf`);
    await first.run("systemctl", "daemon-reload");
    await first.run("systemctl", "restart", "bramble");
    await first.run("systemctl", "kill", "--kill-who=main", "--signal=SIGSTOP", "bramble");
    await first.run(
      "timeout",
      "90",
      "sh",
      "-c",
      "until journalctl -u bramble | grep -q 'Watchdog timeout'; do sleep 1; done",
    );
    await first.run("bramble", "status", "--wait", "120s");
    await first.run("rm", "-r", dropIn);
    await first.run("systemctl", "daemon-reload");
  });

  it("is gone after uninstalling, and the systems are as they were", async () => {
    for (const board of twoBoards()) {
      await board.run("bramble", "uninstall", "--yes", "--purge");
      await expectAsItWas(board);
    }
  });

  it("is placed on a system without dpkg too, and leaves that as it was", async () => {
    const [, board] = twoBoards();
    await board.run("mv", "/usr/bin/dpkg", "/usr/bin/dpkg.aside");
    const said = await board.run(...install, "--fleet", "other");
    console.log(said);
    expect(said).toMatch(/installed bramble \S+ as \/usr\/local\/bin\/bramble/);
    expect(said).toContain("b2 is a voter of the fleet other (asked 10.98.77.2:6443), and Ready.");
    await board.run("/usr/local/bin/bramble", "uninstall", "--yes", "--purge");
    await board.run("mv", "/usr/bin/dpkg.aside", "/usr/bin/dpkg");
    await expectAsItWas(board);
  });
});

async function expectAsItWas(board: DebianRoot): Promise<void> {
  expect(await board.run("docker", "ps", "--all", "--quiet")).toBe("");
  expect(await board.run("docker", "images", "--format", "{{.Repository}}:{{.Tag}}")).toBe("bramble/hello:1\n");
  expect(await board.run("ip", "-brief", "link")).not.toContain("bramble");
  expect(await board.run("nft", "list", "tables")).not.toContain("bramble");
  expect(await board.run("ps", "-e", "-o", "args")).not.toMatch(/bramble|wireguard-go|unbound -d -c/);
  const was = new Set(before.get(board.name));
  const is = new Set(await board.files());
  const changed = [...was.symmetricDifference(is)].filter((path) => !distributions.some((known) => known.test(path)));
  console.log(
    `${board.name}: ${was.size} files before, ${is.size} after, different beside the distribution's own: ${changed.length}`,
  );
  expect(changed).toEqual([]);
}

const app = `apiVersion: v1
kind: Secret
metadata: {name: word}
stringData: {word: rosebud}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      containers:
        - name: app
          image: bramble/hello:1
          imagePullPolicy: Never
          volumeMounts: [{name: word, mountPath: /secret}]
          readinessProbe: {httpGet: {port: 8080}}
      volumes: [{name: word, secret: {secretName: word}}]
`;

/** Each of its parts notes its end. */
const orderly = `apiVersion: v1
kind: Pod
metadata: {name: orderly}
spec:
  nodeName: b1
  initContainers:
    - name: sidecar
      image: bramble/hello:1
      imagePullPolicy: Never
      restartPolicy: Always
      command: [sh, -c, "trap 'echo sidecar >>/ends/log; exit' TERM; while :; do sleep 1; done"]
      volumeMounts: [{name: ends, mountPath: /ends}]
  containers:
    - name: main
      image: bramble/hello:1
      imagePullPolicy: Never
      command: [sh, -c, "trap 'sleep 1; echo main >>/ends/log; exit' TERM; while :; do sleep 1; done"]
      lifecycle: {preStop: {exec: {command: [sh, -c, "sleep 1; echo hook >>/ends/log"]}}}
      volumeMounts: [{name: ends, mountPath: /ends}]
  volumes: [{name: ends, hostPath: {path: /srv/orderly, type: DirectoryOrCreate}}]
`;

/** As Grafana's chart asks for it. */
const grafana = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: grafana}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: grafana}
data: {grafana.ini: "[server]", farm.yaml: farm}
---
apiVersion: v1
kind: Secret
metadata: {name: grafana}
stringData: {password: s3cret}
---
apiVersion: v1
kind: Pod
metadata: {name: grafana}
spec:
  nodeName: b1
  securityContext: {runAsUser: 472, runAsGroup: 472, fsGroup: 472}
  containers:
    - name: grafana
      image: bramble/hello:1
      imagePullPolicy: Never
      command: [sh, -c, "echo started by $(id -u); sleep 3600"]
      volumeMounts:
        - {name: data, mountPath: /var/lib/grafana}
        - {name: config, mountPath: /etc/grafana}
        - {name: secret, mountPath: /run/secrets/grafana}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: grafana}}
    - name: config
      configMap:
        name: grafana
        items: [{key: grafana.ini, path: grafana.ini}, {key: farm.yaml, path: provisioning/farm.yaml}]
    - {name: secret, secret: {secretName: grafana, defaultMode: 256}}
`;
