import { expect, it } from "vitest";
import { created, createErrors } from "../../../../test/support/api/kind-under-test.ts";
import { boardSettingsResource } from "./board-settings.ts";

const metadata = { name: "shops" };
const key = (line: string) => ({ sshKeys: [{ user: "pi", keys: [line] }] });

it.each([
  ["timeZone", { timeZone: "../../etc/shadow" }],
  ["timeZone", { timeZone: "europe/berlin" }],
  ["timeServers[0]", { timeServers: ["ntp.lan\n"] }],
  ["timeServers[0]", { timeServers: ["ntp.lan trust"] }],
  ["sshKeys[0].user", { sshKeys: [{ user: "pi:x" }] }],
  ["sshKeys[1].user", { sshKeys: [{ user: "pi" }, { user: "pi" }] }],
  ["sshKeys[0].keys[0]", key("ssh-ed25519 QQ== a\nssh-ed25519 Qg== b")],
  ["sshKeys[0].keys[0]", key("ssh-ed25519 QQ== a\rb")],
  ["sshKeys[0].keys[0]", key('command="true" ssh-ed25519 QQ==')],
  ["wifi", { wifi: [] }],
  ["wifi[0].ssid", { wifi: [{ ssid: "a\nb", open: true }] }],
  ["wifi[0].ssid", { wifi: [{ ssid: "ä".repeat(17), open: true }] }],
  ["wifi[0].secretName", { wifi: [{ ssid: "Barn" }] }],
  ["config.logLevel", { config: { logLevel: "info\ndataDir: /tmp" } }],
  ["trialSeconds", { trialSeconds: 5 }],
])("refuses spec.%s in %j", (field, spec) => {
  const fields = createErrors(boardSettingsResource, { metadata, spec }).map((error) => error.split(": ")[0]);
  expect(fields).toEqual([`spec.${field}`]);
});

it("takes any printable SSID, and a key with its file's last newline", () => {
  const spec = { ...key("ssh-ed25519 QQ== a\r\n"), wifi: [{ ssid: " Café;\\ 5G ", secretName: "cafe" }] };
  expect(createErrors(boardSettingsResource, { metadata, spec })).toEqual([]);
});

it("stores no key that names a file, a server or who may enter", () => {
  const config = { dataDir: "/tmp", staticPodUrl: "http://lan", auditLog: "/a", remoteAccess: "all", metered: true };
  expect(created(boardSettingsResource, { metadata, spec: { config } }).spec.config).toEqual({ metered: true });
});
