/** The programs that people read telemetry with, as Debian packages them, in both versions of MQTT. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { address, TestFleet } from "#test/support/platform/mqtt/test-fleet.ts";
import { root, startTelemetry } from "#test/support/platform/mqtt/test-telemetry.ts";
import { runCommand } from "../../host/run-command.ts";

const home = mkdtempSync(join(tmpdir(), "mqtt-clients-"));
const ca = join(home, "ca.crt");
const fleet = await TestFleet.create();
const voter = await fleet.voter("b1");
writeFileSync(ca, voter.credentials.caPem);
const { broker } = await startTelemetry(fleet, voter);
const port = String(broker.port);
afterAll(async () => {
  await fleet.close();
  rmSync(home, { recursive: true });
});

const discovery = "homeassistant/device/bramble_home_b1/config";
broker.retain(discovery, "b1 has sensors");
const boards = Array.from({ length: 30 }, (_, index) => `${root}/nodes/b${index}/availability`);
for (const topic of boards) broker.retain(topic, "online");
const python = (script: string, ...words: string[]) =>
  runCommand([
    "/usr/bin/python3",
    join(import.meta.dirname, "../../../../test/support/platform/mqtt", script),
    port,
    ca,
    ...words,
  ]);

describe.each([
  { version: "5", granted: [0, 0x87], badPassword: 0x86 },
  { version: "3.1.1", granted: [0, 0x80], badPassword: 4 },
])("MQTT $version", ({ version, granted, badPassword }) => {
  it("mosquitto_sub hears what Home Assistant discovers", async () => {
    const server = ["-h", address, "-p", port, "--cafile", ca, "-u", "reader", "-P", "token-of-ada"];
    const protocol = `mqttv${version.replaceAll(".", "")}`;
    const heard = await runCommand([
      "mosquitto_sub",
      "-V",
      protocol,
      ...server,
      "-t",
      "homeassistant/#",
      "-C",
      "1",
      "-W",
      "5",
    ]);
    expect(heard).toBe("b1 has sensors\n");
  });

  it("paho-mqtt hears it again after its connection was lost, and nothing that it may not", async () => {
    const said = await python("paho-reader.py", version, "token-of-ada", "homeassistant/+/+/config", "zigbee2mqtt/#");
    const message = [discovery, "b1 has sensors", 1];
    expect(JSON.parse(said)).toEqual({ connected: [0, 0], granted: [granted, granted], heard: [message, message] });
  });

  it("paho-mqtt is told that its password is wrong", async () => {
    const said = await python("paho-reader.py", version, "guessed", "homeassistant/#");
    expect(JSON.parse(said)).toEqual({ connected: [badPassword], granted: [], heard: [] });
  });

  it("asyncio-mqtt hears all of many boards, though it reads one packet at a time", async () => {
    const said = await python("asyncio-reader.py", version, "token-of-ada", `${root}/nodes/#`, String(boards.length));
    expect(said.trim().split("\n")).toEqual(boards);
  });
});
