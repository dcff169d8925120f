import { mkdirSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { CommandError, type RunCommand } from "#platform/host/run-command.ts";
import { temporarySystem } from "#test/support/capabilities/board-settings/temporary-system.ts";
import type { Setter } from "../board/ports.ts";
import { configSetter } from "./config-setter.ts";
import { interfacesSetter } from "./interfaces-setter.ts";
import { sshKeysSetter } from "./ssh-keys-setter.ts";
import { timeServersSetter } from "./time-servers-setter.ts";

const run: RunCommand = async () => "";

async function set<Value>(setter: Setter<Value>, value: Value): Promise<unknown> {
  const change = await setter.plan(value, []);
  await setter.apply(value, change, []);
  await setter.keep?.(value, change);
  return change;
}

describe("SSH keys", () => {
  const path = "home/pi/.ssh/authorized_keys";
  const ofPi = (...keys: string[]) => [{ user: "pi", keys }];

  it("come and go beside the owner's, whose options stay in force", async () => {
    const { root, read, write } = temporarySystem();
    const setter = sshKeysSetter({ root, run });
    const owners = 'from="10.0.0.1" ssh-ed25519 T3duZXI= Jürgen\r\n# ssh-ed25519 QQ== old';
    write(path, owners);
    await set(setter, ofPi("ssh-ed25519 T3duZXI= again", "ssh-ed25519 QQ== voilà\n"));
    expect(read(path)).toBe(`${owners}\nssh-ed25519 QQ== voilà (added by Bramble)\n`);
    expect(await setter.findDifference(ofPi("ssh-ed25519 QQ== voilà"))).toBeUndefined();
    await set(setter, ofPi());
    expect(read(path)).toBe(`${owners}\n`);
  });

  it("go when no order names their user any more", async () => {
    const { root, read, write } = temporarySystem();
    const setter = sshKeysSetter({ root, run });
    write(path, "ssh-ed25519 T3duZXI=\n");
    await set(setter, ofPi("ssh-ed25519 QQ== a", "ssh-ed25519 Qg== b"));
    await setter.withdraw?.([[], ofPi("ssh-ed25519 Qg== b")]);
    expect(read(path)).toBe("ssh-ed25519 T3duZXI=\nssh-ed25519 Qg== b (added by Bramble)\n");
    await setter.withdraw?.([]);
    expect(read(path)).toBe("ssh-ed25519 T3duZXI=\n");
  });

  it("get a private folder", async () => {
    const { root } = temporarySystem();
    await set(sshKeysSetter({ root, run }), ofPi("ssh-ed25519 QQ=="));
    expect([path, "home/pi/.ssh"].map((each) => statSync(join(root, each)).mode & 0o777)).toEqual([0o600, 0o700]);
  });

  it.each([
    ["home/pi/.ssh", "etc"],
    [path, "etc/passwd"],
  ])("do not follow a link at %s", async (link, target) => {
    const { root } = temporarySystem();
    if (link === path) mkdirSync(join(root, "home/pi/.ssh"));
    symlinkSync(join(root, target), join(root, link));
    await expect(sshKeysSetter({ root, run }).findObstacle(ofPi("ssh-ed25519 QQ=="))).rejects.toThrow("is a link");
  });
});

describe("the configuration", () => {
  const started = (root: string) => ({ path: join(root, "etc/config.yaml"), values: {}, flagged: [], mistakes: {} });

  it.each([
    ["only comments", Buffer.from("# mine\n#metered: true\n")],
    ["an empty document", Buffer.from("# mine\n---\n")],
    ["CRLF and a BOM", Buffer.from("\uFEFF# mine\r\nmetered: false")],
    ["UTF-16", Buffer.from("\uFEFF# mine\r\nmetered: false\r\n", "utf16le")],
  ])("keeps the comments of a file with %s", async (_, file) => {
    const { root, read, write } = temporarySystem();
    write("etc/config.yaml", file);
    await set(configSetter(started(root)), { metered: true, telemetryInterval: "0" });
    expect(read("etc/config.yaml")).toMatch(/^# mine\n(.*\n)*metered: true\ntelemetryInterval: "0"\n$/);
  });

  it("is out of reach while the board's own file has a mistake", async () => {
    const { root, write } = temporarySystem();
    write("etc/config.yaml", "metered: [\n");
    await expect(configSetter(started(root)).findObstacle({ metered: true })).rejects.toThrow("has a mistake");
  });

  it("is out of reach where a flag takes precedence, or nothing restarts the program", async () => {
    const flagged = configSetter({ ...started("/nowhere"), flagged: ["metered"] });
    expect(await flagged.findObstacle({ metered: true })).toContain("remove that flag");
    expect(await flagged.findDifference({ metered: true })).toContain("remove that flag");
    expect(await configSetter(undefined).findObstacle({ metered: true })).toContain("BRAMBLE_SUPERVISOR");
  });
});

describe("time servers", () => {
  const runWith =
    (unit: string, listed: string): RunCommand =>
    async (command) => {
      if (command[1] === "is-active" && command.at(-1) !== unit) throw new CommandError(command, 3, "");
      return listed;
    };

  it.each([
    ["systemd-timesyncd", "etc/systemd", "timesyncd.conf.d/bramble.conf", "[Time]\nNTP=\nNTP=ntp.lan\n"],
    ["chrony", "etc/chrony", "sources.d/bramble.sources", "server ntp.lan iburst\n"],
  ])("go into a file that %s can read, and count once it uses them", async (unit, folder, file, text) => {
    const { root, read } = temporarySystem();
    mkdirSync(join(root, folder));
    const setter: Setter<string[]> = timeServersSetter({ root, run: runWith(unit, "ntp.lan\n") });
    const change = await set(setter, ["ntp.lan"]);
    expect(read(join(folder, file))).toContain(text);
    expect(statSync(join(root, folder, file)).mode & 0o777).toBe(0o644);
    expect(await setter.findDifference(["ntp.lan"])).toBeUndefined();
    const deaf = timeServersSetter({ root, run: runWith(unit, "other.lan\n") });
    expect(await deaf.findDifference(["ntp.lan"])).toContain("does not use");
    await setter.undo(change);
    expect(await setter.findDifference([])).toBeUndefined();
  });

  it("need a client", async () => {
    const setter = timeServersSetter({ root: temporarySystem().root, run: runWith("none", "") });
    expect(await setter.findObstacle(["ntp.lan"])).toContain("neither");
  });
});

it.each([
  ["sys/firmware/devicetree/base/model", "Pine64 RockPro64\0", "not a Raspberry Pi"],
  ["usr/lib/bramble-image/system.json", "{}", "Raspberry Pi OS"],
  ["boot/firmware/tryboot.txt", "kernel=other.img\n", "something else uses"],
  ["boot/firmware/autoboot.txt", "[all]\ntryboot_a_b=1\n", "something else uses"],
  ["boot/firmware/config.txt", "a\0=\0", "not plain text"],
])("interfaces are out of reach because of %s", async (path, text, obstacle) => {
  const { root, write } = temporarySystem();
  write("sys/firmware/devicetree/base/model", "Raspberry Pi 5 Model B\0");
  write("boot/firmware/config.txt", "");
  write("boot/firmware/overlays/README", "");
  const setter = interfacesSetter({ root, run });
  expect(await setter.findObstacle({ i2c: true })).toBeUndefined();
  write(path, text);
  expect(await setter.findObstacle({ i2c: true })).toContain(obstacle);
});
