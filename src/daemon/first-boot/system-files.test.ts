import { describe, expect, it } from "vitest";
import type { BootFile } from "#cli/boot-file.ts";
import { parseJoinToken } from "#lib/join-token.ts";
import { hostNameOf, systemFiles } from "./system-files.ts";

const token = parseJoinToken(`BR1${"0f".repeat(32)}::abcdef.0123456789abcdef`);
const bare: BootFile = { fleet: { address: "192.168.1.11:6443", token, voter: false }, labels: {}, sshKeys: [] };
const file: BootFile = {
  ...bare,
  hostName: "kitchen-1",
  wifi: { country: "DE", network: 'Quote" and \\slash', password: "correct horse" },
  network: { address: "192.168.1.20/24", gateway: "192.168.1.1", dns: ["192.168.1.1"] },
  sshKeys: ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ jane@home"],
};

describe("the system's files", () => {
  const files = new Map(systemFiles(file, "kitchen-1").map((file) => [file.path, file]));

  it("make up a name where the card gives none", () => {
    expect(hostNameOf(bare, "0123456789abcdef0123456789abcdef\n")).toBe("bramble-012345");
  });

  it("name the board and its addresses", () => {
    expect(files.get("/etc/hostname")?.text).toBe("kitchen-1\n");
    expect(files.get("/etc/systemd/network/10-bramble.network")?.text).toContain(
      "Address=192.168.1.20/24\nGateway=192.168.1.1\nDNS=192.168.1.1\n",
    );
  });

  it("hold no Wi-Fi password and let no name of a network end its line", () => {
    const { text = "", mode } = files.get("/etc/wpa_supplicant/wpa_supplicant-wlan0.conf") ?? {};
    expect(text).toContain(`ssid=${Buffer.from('Quote" and \\slash').toString("hex")}\n`);
    expect(text).toMatch(/\n {2}psk=[0-9a-f]{64}\n/);
    expect(text).not.toContain("correct horse");
    expect(mode).toBe(0o600);
  });

  it("derive the key as the standard's test vector has it", () => {
    const wifi = systemFiles({ ...bare, wifi: { country: "US", network: "IEEE", password: "password" } }, "b").find(
      ({ path }) => path.includes("wpa"),
    );
    expect(wifi?.text).toContain("psk=f42c6fc52df0ebef9ebb4b90b38a5f902e83fe1b135a70e23aed762e9710a12e");
  });

  it("let in who has one of the keys, and nobody where there is none", () => {
    expect(files.get("/root/.ssh/authorized_keys")).toMatchObject({
      text: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ jane@home\n",
      mode: 0o600,
    });
    expect(systemFiles(bare, "b").map(({ path }) => path)).toEqual(["/etc/hostname", "/etc/hosts"]);
  });
});
