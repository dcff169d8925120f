/** A pod and a USB serial stick that QEMU plugs and unplugs, on one system with its own kernel, udev and cgroup v2. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { eventually, type Fleet, fleetOn, timeoutSeconds } from "./fleet.ts";
import { cacheDirectory, prepareSystem } from "./prepare-system.ts";
import { releaseFor, writeReleaseDisk } from "./release-disk.ts";
import { chosenFleets } from "./systems.ts";
import { type Stick, UsbSticks, usbOptions } from "./usb-sticks.ts";
import { type Board, boardOn, hasKvm, layLan, removeLan, startMachine } from "./virtual-machine.ts";

const system = chosenFleets(process.env["BRAMBLE_SYSTEMS"])
  .flat()
  .reduce((first) => first);
const lan = "bramble-systems-devices";
const logs = join(cacheDirectory, "logs");
const replugMsMax = 5_000;
/** An emulator on a busy machine may need longer than that for any container's start. */
const emulatedReplugMsMax = 20_000;

/** Answers each line of the stick, and ends with it. */
const reader = `apiVersion: v1
kind: Pod
metadata: {name: reader}
spec:
  tolerations: [{operator: Exists, effect: NoExecute}]
  containers:
    - name: reader
      image: "${sampleImageName}"
      imagePullPolicy: Never
      command: [sh, -c, 'exec 3<>/dev/zigbee; while read -r line <&3; do [ "$line" != ping ] || echo "user $(busybox id -u) read it" >&3; done']
      securityContext: {runAsUser: 1234, runAsGroup: 1234}
      resources: {limits: {devices.bramble.io/zigbee: 1}}
`;

describe(`devices on ${system.name}`, () => {
  const scratch = mkdtempSync(join(tmpdir(), "bramble-devices-"));
  const sticks = new UsbSticks(scratch);
  let switchOff = async () => {};
  let board: Board;
  let fleet: Fleet;
  let limitMs = replugMsMax;
  let zigbee: Stick;

  const inReader = (options: string, line: string) =>
    board.run(`docker exec ${options} $(docker ps -qf label=bramble.io/container=reader) sh -c '${line}' || true`);

  async function replug(port: number, how: string): Promise<void> {
    const beganMs = performance.now();
    zigbee = await sticks.plug("ZIGBEE01", port);
    await zigbee.heard(/user 1234 read it/);
    const tookMs = Math.round(performance.now() - beganMs);
    console.log(`${how}: the pod read its stick ${tookMs} ms after it was plugged in (limit: ${limitMs} ms)`);
    console.log(`beside it, the engine alone starts a container in ${await engineStartMs()} ms`);
    expect(tookMs).toBeLessThan(limitMs);
  }

  /** Measured in the system, so that the way there does not count. */
  async function engineStartMs(): Promise<string> {
    const start = `docker run -d --network none --name peer ${sampleImageName} sleep 60 >/dev/null`;
    const timed = `began=$(date +%s%3N); ${start}; echo $(($(date +%s%3N) - began))`;
    return (await board.run(`${timed}; docker rm -f peer >/dev/null`)).trim();
  }

  beforeAll(async () => {
    mkdirSync(logs, { recursive: true });
    const [release, prepared] = await Promise.all([
      releaseFor([system], join(scratch, "release")),
      prepareSystem(system),
    ]);
    const files = { ...prepared, releaseDisk: join(scratch, "disk"), consoleLog: join(logs, "devices.console") };
    await writeReleaseDisk(files.releaseDisk, release, system, prepared);
    await layLan(lan, [system]);
    if (!(await hasKvm(system, prepared))) limitMs = emulatedReplugMsMax;
    switchOff = await startMachine(lan, system, files, usbOptions(scratch));
    board = boardOn(lan, system, prepared);
    fleet = fleetOn(lan, [board], join(scratch, "kubeconfig"));
    await eventually(() => board.run("systemctl is-system-running --wait"), "running");
    await board.run(`/release/install.sh --wait ${timeoutSeconds} && docker load --input /release/hello.tar`);
    writeFileSync(fleet.kubeconfig, await board.run("cat /var/lib/bramble/admin.kubeconfig"), { mode: 0o600 });
  });

  afterAll(async () => {
    writeFileSync(
      join(logs, "devices.journal"),
      (await board?.run("journalctl; bramble events").catch(messageOf)) ?? "",
    );
    await switchOff();
    sticks.close();
    await removeLan(lan);
    rmSync(scratch, { recursive: true, force: true });
  });

  it("gives a stick to a pod that is not root, and no other one, and gives it back after replugging", async () => {
    expect(await board.run("stat -fc %T /sys/fs/cgroup")).toBe("cgroup2fs\n");
    zigbee = await sticks.plug("ZIGBEE01", 1);
    await eventually(() => board.run("ls /dev/ttyUSB*"), "ttyUSB0");
    await sticks.plug('OTHER "2"', 2);
    const listing = await eventually(
      () => board.run("bramble devices"),
      /ttyUSB1 +serial .*0403:6001, serial number OTHER "2"/,
    );
    console.log(listing, await board.run("bramble devices name zigbee /dev/ttyUSB0"));
    await fleet.kubectl("label namespace default pod-security.kubernetes.io/enforce=baseline");
    await fleet.kubectl("apply -f -", reader);
    await zigbee.heard(/user 1234 read it/);

    expect(await inReader("", "busybox ls /dev")).not.toContain("ttyUSB");
    // Not even root, which may create the other stick's file.
    const opening = (minor: number) =>
      `busybox mknod /dev/own${minor} c 188 ${minor} && true </dev/own${minor} && echo opened`;
    expect(await inReader("--user 0", opening(0))).toContain("opened");
    expect(await inReader("--user 0", opening(1))).toContain("Operation not permitted");

    await zigbee.unplug();
    await eventually(() => fleet.kubectl("get pod reader"), "DeviceMissing");
    await eventually(() => fleet.kubectl("get device zigbee -o wide"), "no board has USB 0403:6001");
    await replug(1, "same name");

    await zigbee.unplug();
    await eventually(() => fleet.kubectl("get pod reader"), "DeviceMissing");
    await sticks.plug("THIRD", 3);
    await eventually(() => board.run("bramble devices"), /ttyUSB0 .*THIRD/);
    await replug(4, "another port, another name");
    expect(await board.run("bramble devices")).toMatch(/ttyUSB2 +serial +zigbee /);
    expect(await inReader("--user 0", opening(0))).toContain("Operation not permitted");

    await zigbee.unplug();
    await replug(1, "at once");
  });
});
