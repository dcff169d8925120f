/** Builds the system files of a Debian board from `bramble.yaml`. Does no I/O. */
import { pbkdf2Sync } from "node:crypto";
import type { BootFile, WifiNetwork, WiredNetwork } from "#cli/boot-file.ts";

export interface SystemFile {
  /** An absolute path. */
  readonly path: string;
  readonly text: string;
  readonly mode: number;
}

/** Returns the configured host name, or one made from the machine id, so that many boards can share one file. */
export function hostNameOf(file: BootFile, machineId: string): string {
  return file.hostName ?? `bramble-${machineId.slice(0, 6)}`;
}

export function systemFiles(file: BootFile, hostName: string): SystemFile[] {
  const files: SystemFile[] = [
    { path: "/etc/hostname", text: `${hostName}\n`, mode: 0o644 },
    { path: "/etc/hosts", text: `127.0.0.1 localhost\n127.0.1.1 ${hostName}\n::1 localhost\n`, mode: 0o644 },
  ];
  if (file.network !== undefined) {
    files.push({ path: "/etc/systemd/network/10-bramble.network", text: wiredConfig(file.network), mode: 0o644 });
  }
  if (file.wifi !== undefined) files.push({ path: wifiPath, text: wifiConfig(file.wifi), mode: 0o600 });
  if (file.sshKeys.length > 0) {
    files.push({ path: "/root/.ssh/authorized_keys", text: `${file.sshKeys.join("\n")}\n`, mode: 0o600 });
  }
  return files;
}

/** The configuration file that wpa_supplicant's unit for `wlan0` reads. */
const wifiPath = "/etc/wpa_supplicant/wpa_supplicant-wlan0.conf";

function wiredConfig({ address, gateway, dns }: WiredNetwork): string {
  return [
    "[Match]",
    "Name=eth* en*",
    "",
    "[Network]",
    `Address=${address}`,
    ...(gateway === undefined ? [] : [`Gateway=${gateway}`]),
    ...dns.map((server) => `DNS=${server}`),
    "",
  ].join("\n");
}

/** Writes the SSID and the key in hex, so that no character in them can break the file's syntax. */
function wifiConfig({ country, network, password }: WifiNetwork): string {
  const key = password === undefined ? "key_mgmt=NONE" : `psk=${preSharedKey(network, password)}`;
  return [
    "ctrl_interface=/run/wpa_supplicant",
    `country=${country}`,
    "network={",
    `  ssid=${Buffer.from(network).toString("hex")}`,
    `  ${key}`,
    "}",
    "",
  ].join("\n");
}

/** Derives the WPA2 key (IEEE 802.11, annex J.4), so that the password itself is not stored. */
function preSharedKey(network: string, password: string): string {
  return pbkdf2Sync(password, network, 4096, 32, "sha1").toString("hex");
}
