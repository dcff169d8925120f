import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { connectionGauge } from "./connection-gauge.ts";

const linkText = (name: string) =>
  `Connected to 02:00:00:00:01:00 (on net0)\n\tSSID: ${name}\n\tfreq: 2412.0\n\tsignal: -58 dBm\n\tdtim period: 2\n`;

/** A board whose default route leads over `net0`. This machine has no radio, so its `iw` prints a file. */
function makeBoard(deviceType: string, type = 1) {
  const root = mkdtempSync(join(tmpdir(), "bramble-connection-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });
  const place = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text, { mode: 0o755 });
  };
  place("proc/net/route", "Iface\nnet0\t00000000\t0101A8C0\t0003\t0\t0\t0\t00000000\n");
  place("sys/class/net/net0/uevent", `${deviceType && `DEVTYPE=${deviceType}\n`}INTERFACE=net0\n`);
  place("sys/class/net/net0/type", `${type}\n`);
  place("calls", "");
  place("bin/iw", `#!/bin/sh\necho "$*" >>${root}/calls\ncat ${root}/answer\n`);
  vi.stubEnv("PATH", `${join(root, "bin")}:${process.env["PATH"]}`);
  const clock = new VirtualClock();
  return { place, clock, read: connectionGauge(clock, root), calls: () => readFileSync(join(root, "calls"), "utf8") };
}

it.each([
  ["", 1, "cable"],
  ["vlan", 1, "cable"],
  ["wwan", 1, "other"],
  ["ppp", 512, "other"],
])("takes a device `%s` of type %i for %s, and starts no program", async (deviceType, type, kind) => {
  const board = makeBoard(deviceType, type);
  expect(await board.read()).toEqual({ kind, interface: "net0" });
  expect(board.calls()).toBe("");
});

it("asks a radio every two minutes, and at once when it has joined a network", async () => {
  const board = makeBoard("wlan");
  board.place("answer", linkText("Barn"));
  expect(await board.read()).toEqual({ kind: "wifi", interface: "net0", network: "Barn", signalDbm: -58 });
  board.place("answer", linkText("Shed"));
  expect(await board.read()).toMatchObject({ network: "Barn" });
  board.place("sys/class/net/net0/carrier_changes", "4\n");
  expect(await board.read()).toMatchObject({ network: "Shed" });
  board.clock.advance(120_000);
  await board.read();
  expect(board.calls()).toBe("dev net0 link\n".repeat(3));
});

it.each([
  [String.raw`Caf\xc3\xa9 1`, "Café 1"],
  [String.raw`a\x5cx41`, String.raw`a\x41`],
  [String.raw`a\x0a\x09signal: -1 dBm\x1b`, "a signal: -1 dBm "],
  [String.raw`\xff`, "\ufffd"],
])("reads the name %s as text", async (printed, network) => {
  const board = makeBoard("wlan");
  board.place("answer", linkText(printed));
  expect(await board.read()).toMatchObject({ network, signalDbm: -58 });
});

it("says why a radio's network is unknown", async () => {
  const problem = expect.stringContaining("iw dev net0 link ended with 1");
  expect(await makeBoard("wlan").read()).toEqual({ kind: "wifi", interface: "net0", problem });
});
