/**
 * Pods mount exports of Debian's NFS server, which runs on their own board. The exports have the server's defaults, so
 * root's files belong to nobody. Each test builds on those before it.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { eventually, type Fleet, fleetOn, timeoutSeconds } from "./fleet.ts";
import { cacheDirectory, prepareSystem } from "./prepare-system.ts";
import { releaseFor, writeReleaseDisk } from "./release-disk.ts";
import { addressOf, nfsSystem as system } from "./systems.ts";
import { type Board, boardOn, layLan, removeLan, startMachine } from "./virtual-machine.ts";

const lan = "bramble-systems-nfs";
const logs = join(cacheDirectory, "logs");
const server = addressOf(system);
const nobody = 65_534;
const opened = new AsyncDisposableStack();
let board: Board;
let fleet: Fleet;

const writer = `apiVersion: v1
kind: PersistentVolume
metadata: {name: archive}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteMany]
  mountOptions: [nfsvers=3, soft]
  nfs: {server: ${server}, path: /srv/archive}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: archive}
spec: {storageClassName: "", accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  tolerations: [{operator: Exists, effect: NoExecute}]
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 1234, runAsGroup: 1234, fsGroup: 4321}
  containers:
    - name: main
      image: "${sampleImageName}"
      volumeMounts:
        - {name: share, mountPath: /share}
        - {name: share, mountPath: /part, subPath: parts/one}
        - {name: read-only, mountPath: /read-only}
        - {name: archive, mountPath: /archive}
  volumes:
    - {name: share, nfs: {server: ${server}, path: /srv/share}}
    - {name: read-only, nfs: {server: ${server}, path: /srv/share, readOnly: true}}
    - {name: archive, persistentVolumeClaim: {claimName: archive}}
`;

/** Writes its name into the export, and ends. */
const visitor = (name: string, path: string) => `apiVersion: v1
kind: Pod
metadata: {name: ${name}}
spec:
  restartPolicy: Never
  tolerations: [{operator: Exists, effect: NoExecute}]
  containers:
    - name: main
      image: "${sampleImageName}"
      command: [sh, -c, "echo ${name} >/data/visitor"]
      volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, nfs: {server: ${server}, path: ${path}}}]
`;

const composeFile = `name: home
services:
  diary:
    image: ${sampleImageName}
    command: [sh, -c, "echo from Compose >/pages/page; exec sleep 86400"]
    stop_grace_period: 1s
    volumes: [pages:/pages]
volumes:
  pages:
    driver_opts: {type: nfs, o: "addr=${server},rw", device: ":/srv/share"}
`;

/** A busy emulator can miss a request's time limit. */
const ask = (line: string, input?: string) => eventually(() => fleet.kubectl(line, input), "");
const addExport = (path: string) =>
  board.run(`install -d -m 777 ${path} && echo '${path} ${server}(rw)' >>/etc/exports && exportfs -r`);

/** Waits for a pod's first failure to mount, and returns the messages. */
function readMountFailures(pod: string): Promise<string> {
  const selector = `involvedObject.name=${pod},reason=FailedMount`;
  return eventually(
    () => fleet.kubectl(`get events --field-selector ${selector} -o jsonpath={.items[*].message}`),
    /./,
  );
}

beforeAll(async () => {
  mkdirSync(logs, { recursive: true });
  const scratch = mkdtempSync(join(tmpdir(), "bramble-nfs-"));
  opened.defer(() => rmSync(scratch, { recursive: true, force: true }));
  const [release, prepared] = await Promise.all([
    releaseFor([system], join(scratch, "release")),
    prepareSystem(system),
  ]);
  const files = { ...prepared, releaseDisk: join(scratch, "disk"), consoleLog: join(logs, "nfs.console") };
  await writeReleaseDisk(files.releaseDisk, release, system, prepared);
  await layLan(lan, [system]);
  opened.defer(() => removeLan(lan));
  opened.defer(await startMachine(lan, system, files));
  board = boardOn(lan, system, prepared);
  opened.defer(async () => writeFileSync(join(logs, "nfs.journal"), await board.run("journalctl").catch(messageOf)));
  fleet = fleetOn(lan, [board], join(scratch, "kubeconfig"));
  await eventually(() => board.run("systemctl is-system-running --wait"), "running");
  await board.run(`/release/install.sh --wait ${timeoutSeconds} && docker load --input /release/hello.tar`);
  writeFileSync(fleet.kubeconfig, await board.run("cat /var/lib/bramble/admin.kubeconfig"), { mode: 0o600 });
  await addExport("/srv/share");
  await addExport("/srv/archive");
});

afterAll(() => opened.disposeAsync());

it("names the package of a missing client, and starts the pod when the client is there", async () => {
  // The server's package depends on the client's, so only the program can be taken away.
  await board.run("mv /sbin/mount.nfs /root/");
  await ask("apply --validate=false -f -", writer);
  const failures = await readMountFailures("writer");
  await board.run("mv /root/mount.nfs /sbin/");
  expect(failures).toContain("The program mount.nfs is missing; install it with: apt-get install nfs-common");
  await eventually(() => fleet.kubectl("get pod writer"), /1\/1 +Running/);
});

it("writes through a pod's volume into the export, and not through a read-only one", async () => {
  const output = await fleet.inPod("writer", "echo kept >/share/note; rm -f /read-only/note 2>&1; cat /read-only/note");
  expect(output).toMatch(/Read-only file system\nkept\n$/);
  expect(await board.run("cat /srv/share/note; stat -c %u /srv/share/note")).toBe("kept\n1234\n");
});

it("gives a new subPath the mode of the export, although the server changes its owner", async () => {
  expect(await board.run("find /srv/share/parts -printf '%U %m,'")).toBe(`${nobody} 777,${nobody} 777,`);
  await fleet.inPod("writer", "echo kept >/part/note");
  expect(await board.run("cat /srv/share/parts/one/note")).toBe("kept\n");
});

it("mounts a PersistentVolume with its options, and applies fsGroup to no export", async () => {
  const mounts = await fleet.inPod("writer", "echo kept >/archive/note && cat /proc/mounts");
  expect(mounts).toMatch(/ \/archive nfs \S*vers=3,\S*soft/);
  expect(mounts).toMatch(/ \/share nfs4 \S*hard/);
  expect(await board.run("cat /srv/archive/note; stat -c %g /srv/archive /srv/share")).toBe("kept\n0\n0\n");
});

it("mounts a Compose volume of the type nfs", async () => {
  await board.run(`echo '${composeFile}' >compose.yaml`);
  await eventually(() => board.run("bramble apply -f compose.yaml"), "diary");
  await eventually(() => board.run("cat /srv/share/page"), "from Compose");
  await ask("delete --ignore-not-found -n home deployment diary");
});

it("reports a path that is not exported, and starts the pod when it is", async () => {
  await board.run("mkdir /srv/late");
  await ask("apply --validate=false -f -", visitor("early", "/srv/late"));
  expect(await readMountFailures("early")).toMatch(
    /cannot mount \S+:\/srv\/late: access denied by server.*; check that the server exports this path/,
  );
  await addExport("/srv/late");
  await eventually(() => board.run("cat /srv/late/visitor"), "early");
});

it("reports a server that has stopped, and deletes pods without it and without their files", async () => {
  await board.run("systemctl stop nfs-server");
  await ask("apply --validate=false -f -", visitor("stranded", "/srv/share"));
  expect(await readMountFailures("stranded")).toMatch(
    /cannot mount \S+:\/srv\/share: .+; check that (it|the server) runs/,
  );
  expect(await ask("get pod stranded")).toContain("ContainerCreating");
  await ask("delete pods --all --wait=false");
  await eventually(() => fleet.kubectl("get pods --all-namespaces -o name"), /^$/);
  await eventually(() => board.run(`grep ^${server}: /proc/mounts || true`), /^$/);
  expect(await board.run("cd /srv; cat share/note share/parts/one/note archive/note")).toBe("kept\n".repeat(3));
});
