import { expect, it } from "vitest";
import { created, createErrors } from "#test/support/api/kind-under-test.ts";
import { sampleKey } from "#test/support/capabilities/board-settings/sample-settings.ts";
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
  ["sshKeys[0].keys[0]", key(`${sampleKey}\n${sampleKey}`)],
  ["sshKeys[0].keys[0]", key(`${sampleKey}\rb`)],
  ["sshKeys[0].keys[0]", key(`command="true" ${sampleKey}`)],
  ["sshKeys[0].keys[0]", key(sampleKey.replace("ssh-ed25519", "ssh-rsa"))],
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
  const spec = { ...key(`${sampleKey}\r\n`), wifi: [{ ssid: " Café;\\ 5G ", secretName: "cafe" }] };
  expect(createErrors(boardSettingsResource, { metadata, spec })).toEqual([]);
});

it.each([
  sampleKey.replace(" laptop", ""),
  "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBFx82Hf6UjO0Rqo1ZCs21c3zprWqv4+g9uFChZddfxPxjQfYDzQAani9y18ALIIpkzuEd5yFlOtwBz/13eMpaUQ=",
  "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQDfcTvHojJBAgX24E4XnEig+gXgOcTaJfirxx5RXipj0NGRwJlcjGvFt3f1J4gyLE5Clj7V050yIrHba0UAEmXSHnPe4kn/o6iQsJNhVc1i5A5ahZswwSATMzK10gTILG+0Er4NNQ3SI+0eMCR0ovkYXPZ6SVcoc63LPGHT6tD97Q==",
])("takes a whole key, and none that was cut off or folded in pasting: %#", (whole) => {
  const errorsOf = (line: string) => createErrors(boardSettingsResource, { metadata, spec: key(line) });
  expect(errorsOf(whole)).toEqual([]);
  const cut = [1, 4, 8, 24].map((count) => whole.slice(0, -count));
  for (const line of [...cut, `${whole.slice(0, 60)} ${whole.slice(60)}`])
    expect(errorsOf(line)).toEqual([expect.stringContaining("is cut off or damaged")]);
});

it("stores no key that names a file, a server or who may enter", () => {
  const config = { dataDir: "/tmp", staticPodUrl: "http://lan", auditLog: "/a", remoteAccess: "all", metered: true };
  expect(created(boardSettingsResource, { metadata, spec: { config } }).spec.config).toEqual({ metered: true });
});
