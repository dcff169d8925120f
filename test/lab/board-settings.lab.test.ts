/** A fleet of 12 boards takes good and bad settings. `BRAMBLE_SETTINGS_BOARDS` sets another size, from 6 up. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { listBoardsIn } from "#capabilities/board-settings/contract/board-settings-status.ts";
import { settingsOf } from "./board-settings-user.ts";
import { type Lab, upLab } from "./lab.ts";
import { boardPaths } from "./lab-names.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-settings";
const size = Number(process.env["BRAMBLE_SETTINGS_BOARDS"] ?? 12);
const boards = Array.from({ length: size }, (_, index) => `b${index + 1}`).sort();
const voters = ["b1", "b2", "b3"];
const plain = boards.filter((board) => !voters.includes(board));
const [first = "", second = ""] = plain;
const allBut = (...left: readonly string[]) => boards.filter((board) => !left.includes(board));
const only = (board: string) => ({ matchLabels: { "kubernetes.io/hostname": board } });

let lab: Lab;
let fleet: Awaited<ReturnType<typeof settingsOf>>;

const recordPathOf = (board: string) => `${boardPaths(name, board).bramble}/board-settings.json`;
const onAll = (script: string) => Promise.all(boards.map((board) => lab.on(board)(["sh", "-c", script])));
/** The files that each board has changed in its `/etc`, and its record. */
const listFiles = () =>
  onAll(
    `find ${boardPaths(name, "$(hostname)").root}/etc ${recordPathOf("$(hostname)")} -newer /etc/lab-board ! -type d -printf '%p %T@\\n' 2>/dev/null | sort`,
  );
const readConfig = (board: string) => lab.on(board)(["sh", "-c", "cat /etc/bramble/config.yaml* 2>/dev/null || true"]);
const readLog = (board: string) => readFileSync(`${boardPaths(name, board).logs}/bramble.log`, "utf8");
const countInLog = (board: string, text: string) => readLog(board).split(text).length - 1;
const countTrials = (board: string) => countInLog(board, "trying new settings");
const countRestarts = (board: string) => countInLog(board, "starting again");
const listContainers = () => Promise.all(boards.map((board) => lab.docker(board, "ps", "--quiet")));

/** Shows one board, in its own mount namespace, the boot partition and the device tree of a Pi. */
async function mountPiFiles(board: string, boot: string, spiStatus: string): Promise<void> {
  const script = `mount --bind ${boot} /boot
    mount -t tmpfs tree /sys/firmware
    mkdir -p /run/systemd/system /sys/firmware/devicetree/base/aliases /sys/firmware/devicetree/base/spi
    cd /sys/firmware/devicetree/base
    printf 'Raspberry Pi 4' >model; printf ${spiStatus} >spi/status; printf /spi >aliases/spi0`;
  await lab.on(board)(["sh", "-ec", script]);
}

describe("a fleet with BoardSettings", { tags: "long" }, () => {
  beforeAll(async () => {
    await removeLab(name);
    const packaged = { version: "1.0.0", trialSeconds: 80 };
    lab = await upLab({
      name,
      boards: size,
      voters: 3,
      bramble: true,
      empty: true,
      systems: [],
      package: packaged,
      say: () => {},
    });
    fleet = await settingsOf(lab, "lab");
    const stages = [
      { name: "first", count: 1, waitSeconds: 2 },
      { name: "tenth", count: "10%", waitSeconds: 2 },
      { name: "rest" },
    ];
    await fleet.usePolicy({ stages, maxUnavailable: "25%" });
  }, 600_000);
  afterAll(() => removeLab(name));

  it("changes no file of its boards without the kind", async () => {
    const before = await listFiles();
    await lab.kubectl(["apply", "-n", fleet.user.namespace, "-f", "config/samples/hello-daemonset.yaml"]);
    await fleet.user.readyPods(size);
    expect(await listFiles()).toEqual(before);
    expect(before.join("")).not.toMatch(/localtime|bramble\/config|board-settings|NetworkManager|timesyncd/);
  });

  it("stops a setting with which the program cannot start at the first stage, and tries it again only when asked", async () => {
    const containers = await listContainers();
    const zones = await onAll("readlink /etc/localtime || true");
    const bad = { timeZone: "Asia/Tokyo", config: { imageGcLowThreshold: 95 }, trialSeconds: 60 };
    await fleet.apply("all", bad);
    const status = await fleet.waitForBoards("all", { GoneBack: [first], Pending: allBut(first) });
    expect(status).toMatchObject({ phase: "Halted", stages: [{ name: "first", boards: [first] }] });
    expect(status.boards?.[0]).toMatchObject({
      reason: "Refused",
      message: expect.stringContaining("95 is not below"),
    });
    expect(await onAll("readlink /etc/localtime || true")).toEqual(zones);
    expect(await readConfig(first)).toBe("");
    expect(boards.map(countTrials)).toEqual(boards.map((board) => Number(board === first)));

    await fleet.apply("all", { ...bad, attempt: 1 });
    await eventually(() => expect(countTrials(first)).toBe(2));
    await fleet.waitForBoards("all", { GoneBack: [first], Pending: allBut(first) });
    expect(allBut(first).map(countRestarts)).toEqual(allBut(first).map(() => 0));
    expect(await listContainers()).toEqual(containers);
  });

  it("gives all boards a good one with one restart each, one voter at a time, and owes it to a board that is away", async () => {
    const bootIds = await onAll("cat /proc/sys/kernel/random/boot_id");
    const containers = await listContainers();
    const restarts = boards.map(countRestarts);
    await lab.unplug(second);
    await fleet.apply("all", { timeZone: "Asia/Tokyo", config: { keptLogsMaxAge: "3d" }, trialSeconds: 60 });
    let votersAtOnce = 0;
    await eventually(async () => {
      const { status } = await fleet.read("all");
      const trying = new Set([...(status.turns ?? []), ...listBoardsIn(status, "OnTrial")]);
      votersAtOnce = Math.max(votersAtOnce, voters.filter((voter) => trying.has(voter)).length);
      expect(listBoardsIn(status, "Applied").sort(), JSON.stringify(status)).toEqual(allBut(second));
    }, 480_000);
    expect(votersAtOnce).toBe(1);
    await fleet.waitForBoards("all", { Owed: [second], Applied: allBut(second) });

    await lab.plug(second);
    await fleet.waitForBoards("all", { Applied: boards });
    expect(await onAll("readlink /etc/localtime; cat /etc/bramble/config.yaml*")).toEqual(
      boards.map(() => "/usr/share/zoneinfo/Asia/Tokyo\nkeptLogsMaxAge: 3d\n"),
    );
    expect(boards.map(countRestarts)).toEqual(restarts.map((count) => count + 1));
    expect(await onAll("cat /proc/sys/kernel/random/boot_id")).toEqual(bootIds);
    expect(await listContainers()).toEqual(containers);
  }, 900_000);

  it("tries nothing again when only the selector changes", async () => {
    const trials = boards.map(countTrials);
    const files = await listFiles();
    const spec = { timeZone: "Asia/Tokyo", config: { keptLogsMaxAge: "3d" }, trialSeconds: 60 };
    await fleet.apply("all", { ...spec, nodeSelector: only(first) });
    await fleet.waitForBoards("all", { Applied: [first] });
    await fleet.apply("all", spec);
    await fleet.waitForBoards("all", { Applied: boards });
    await lab.kubectl(["delete", "boardsettings", "all"]);
    expect(boards.map(countTrials)).toEqual(trials);
    expect(await listFiles()).toEqual(files);
  });

  it("takes an outage during a trial for no verdict", async () => {
    const trials = countTrials(first);
    await fleet.apply("outage", { nodeSelector: only(first), config: { logLevel: "info" }, trialSeconds: 20 });
    await eventually(() => expect(countTrials(first)).toBe(trials + 1));
    await lab.unplug(first);
    const readRecord = () => lab.on(first)(["cat", recordPathOf(first)]);
    await eventually(async () => expect(await readRecord()).toContain('"deferred"'));
    expect(await readConfig(first)).not.toContain("logLevel");
    await lab.plug(first);
    await fleet.waitForBoards("outage", { Applied: [first] });
    expect(countTrials(first)).toBe(trials + 2);
  });

  it("goes back after a power cut in the trial", async () => {
    const trials = countTrials(second);
    await fleet.apply("cut", { nodeSelector: only(second), config: { logLevel: "info" } });
    await eventually(() => expect(countTrials(second)).toBe(trials + 1));
    await lab.kill(second);
    await lab.start(second);
    const status = await fleet.waitForBoards("cut", { GoneBack: [second] });
    expect(status.boards?.[0]?.reason).toBe("Interrupted");
    expect(countTrials(second)).toBe(trials + 1);
  });

  it("orders one Reboot for an interface, and calls it applied only afterwards", async () => {
    const boot = `${boardPaths(name, first).directory}/boot`;
    const readBootFile = (file: string) => readFileSync(`${boot}/firmware/${file}`, "utf8");
    mkdirSync(`${boot}/firmware/overlays`, { recursive: true });
    writeFileSync(`${boot}/firmware/config.txt`, "arm_boost=1\n");
    await mountPiFiles(first, boot, "disabled");
    await fleet.apply("spi", { nodeSelector: only(first), interfaces: { spi: true }, trialSeconds: 60 });
    // A lab's board has no systemd, so it refuses the order, and the test plays the firmware.
    await eventually(async () => {
      const status = await fleet.waitForBoards("spi", { AwaitingReboot: [first] });
      expect(status.boards?.[0]?.message).toContain("reboot it by hand");
    });
    expect(await lab.on(first)(["cat", "/run/systemd/reboot-param"])).toBe("0 tryboot\n");
    const tried = readBootFile("tryboot.txt");
    expect([tried, readBootFile("config.txt")]).toEqual([expect.stringContaining("dtparam=spi=on"), "arm_boost=1\n"]);
    await lab.kill(first);
    await lab.start(first);
    await mountPiFiles(first, boot, "okay");
    await fleet.waitForBoards("spi", { Applied: [first] });
    expect(readBootFile("config.txt")).toBe(tried);
    await eventually(async () => expect(await lab.kubectl(["get", "reboots", "-o", "name"])).toBe(""));
  });

  it("lists boards without the means as unable, and changes nothing while a Secret is missing", async () => {
    await fleet.apply("pi", { nodeSelector: only(second), interfaces: { i2c: true } });
    expect((await fleet.waitForBoards("pi", { Unable: [second] })).message).toContain("not a Raspberry Pi");
    await fleet.apply("wifi", { wifi: [{ ssid: "Barn", secretName: "barn" }] });
    await eventually(async () =>
      expect((await fleet.read("wifi")).status.message).toContain("kube-system/barn does not exist"),
    );
    await lab.kubectl([
      "create",
      "secret",
      "generic",
      "barn",
      "-n",
      "kube-system",
      "--from-literal=password=hay and straw",
    ]);
    expect((await fleet.waitForBoards("wifi", { Unable: boards })).message).toContain("NetworkManager does not run");
  });
});
