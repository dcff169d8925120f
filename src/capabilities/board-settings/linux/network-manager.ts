/** Drives NetworkManager with key files and nmcli. No password is ever an argument. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissing } from "#lib/errors.ts";
import { CommandError, commandSucceeds } from "#platform/host/run-command.ts";
import { readText, removeFile, replaceFile, type System } from "./system-files.ts";
import { parseProfile, renderProfile, type WifiProfile } from "./wifi-profile.ts";

/** Below the time limit of commands. */
const activationSeconds = 28;
const wifiType = "802-11-wireless";

export interface SeenNetwork {
  readonly ssid: string;
  readonly isActive: boolean;
}

export class NetworkManager {
  readonly #run: System["run"];
  readonly #directory: string;

  constructor({ root, run }: System) {
    this.#run = run;
    this.#directory = join(root, "etc/NetworkManager/system-connections");
  }

  async findObstacle(): Promise<string | undefined> {
    const devices = await this.#table("TYPE,STATE", "device").catch(() => undefined);
    if (devices === undefined) return "NetworkManager does not run there, and Wi-Fi settings need it";
    const states = devices.flatMap(([type, state]) => (type === "wifi" ? [state] : []));
    if (states.length === 0) return "it has no Wi-Fi device";
    if (states.every((state) => state === "unmanaged")) return "NetworkManager does not manage its Wi-Fi device";
    if (states.every((state) => state === "unmanaged" || state === "unavailable"))
      return "its Wi-Fi is switched off: set the country, and run `nmcli radio wifi on` there";
    const active = await this.findActive();
    const isHotspot = active !== undefined && (await this.#read(active, `${wifiType}.mode`)) === "ap";
    return isHotspot ? "its Wi-Fi device is a hotspot, which a trial would end" : undefined;
  }

  /** Bramble's own profiles, the preferred one first. */
  async listProfiles(): Promise<readonly WifiProfile[]> {
    const names = (await readdir(this.#directory).catch(ignoreMissing)) ?? [];
    const own = names.filter((name) => /^bramble-.*\.nmconnection$/.test(name));
    const texts = await Promise.all(own.map((name) => readText(join(this.#directory, name))));
    return texts.flatMap((text) => parseProfile(text ?? "") ?? []).sort((one, other) => one.rank - other.rank);
  }

  /** The uuids of all profiles that NetworkManager has loaded. */
  async listLoaded(): Promise<readonly string[]> {
    return (await this.#table("UUID", "connection", "show")).flat();
  }

  /** The uuid of the Wi-Fi profile that is connected. */
  async findActive(): Promise<string | undefined> {
    const rows = await this.#table("UUID,TYPE,STATE", "connection", "show", "--active");
    return rows.find(([, type, state]) => type === wifiType && state === "activated")?.[0];
  }

  /** Whether NetworkManager is on no Wi-Fi network, and is not joining one either. */
  async isIdle(): Promise<boolean> {
    return !(await this.#table("TYPE", "connection", "show", "--active")).flat().includes(wifiType);
  }

  async scan(): Promise<readonly SeenNetwork[]> {
    const rows = await this.#table("SSID-HEX,ACTIVE", "device", "wifi", "list", "--rescan", "yes");
    return rows.map(([hex = "", active]) => ({ ssid: Buffer.from(hex, "hex").toString(), isActive: active === "yes" }));
  }

  /** A profile's fixed addresses and name servers, as lines of a key file. */
  async readIpv4(uuid: string): Promise<string[]> {
    const list = async (field: string) => (await this.#read(uuid, `ipv4.${field}`)).match(/[\d./]+/g) ?? [];
    const servers = await list("dns");
    return [
      `method=${(await this.#read(uuid, "ipv4.method")) === "manual" ? "manual" : "auto"}`,
      ...(await list("addresses")).map((address, index) => `address${index + 1}=${address}`),
      ...(await list("gateway")).map((gateway) => `gateway=${gateway}`),
      ...(servers.length === 0 ? [] : [`dns=${servers.join(";")};`]),
    ];
  }

  async save(profile: WifiProfile): Promise<void> {
    const path = this.#pathOf(profile.uuid);
    await replaceFile(path, renderProfile(profile), 0o600);
    await this.#run(["nmcli", "connection", "load", path]);
  }

  async remove(uuid: string): Promise<void> {
    // This fails if NetworkManager has not loaded the profile, or does not run.
    await commandSucceeds(this.#run, ["nmcli", "connection", "delete", "uuid", uuid]);
    await removeFile(this.#pathOf(uuid));
  }

  /** Resolves when the board has joined the network and has an address. Otherwise it returns the cause. */
  async activate(uuid: string): Promise<string | undefined> {
    try {
      await this.#run(["nmcli", "--wait", `${activationSeconds}`, "connection", "up", "uuid", uuid]);
      return undefined;
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (/secrets were required/i.test(error.stderr)) return "the password was not accepted";
      // With WPA3, NetworkManager says this of a wrong password too.
      if (/could not be found/i.test(error.stderr))
        return "the password was not accepted, or the network did not answer";
      return /^Error: (.*?)\.?$/m.exec(error.stderr)?.[1] ?? "it did not connect in time";
    }
  }

  #pathOf(uuid: string): string {
    return join(this.#directory, `bramble-${uuid}.nmconnection`);
  }

  async #read(uuid: string, field: string): Promise<string> {
    return (await this.#run(["nmcli", "--get-values", field, "connection", "show", "uuid", uuid])).trim();
  }

  /** None of the fields may contain a colon. */
  async #table(fields: string, ...words: readonly string[]): Promise<string[][]> {
    const text = await this.#run(["nmcli", "--terse", "--fields", fields, ...words]);
    return text.split("\n").flatMap((line) => (line === "" ? [] : [line.split(":")]));
  }
}
