/**
 * Adds Wi-Fi networks beside those that the board has, and joins each new one to prove it. An old profile of Bramble's is removed
 * only while the board is on a listed network. The owner's profiles always stay.
 */
import { randomUUID } from "node:crypto";
import { z } from "zod";
import type { Setter } from "../board/ports.ts";
import type { Passwords } from "../contract/order.ts";
import type { WifiNetwork } from "../contract/settings.ts";
import { NetworkManager } from "./network-manager.ts";
import type { System } from "./system-files.ts";
import type { Role, WifiProfile } from "./wifi-profile.ts";

const changeSchema = z.object({
  /** The profile that was connected before. */
  previous: z.string().optional(),
  /** One for each listed network. */
  profiles: z.array(
    z.object({ uuid: z.string(), isNew: z.boolean(), isTried: z.boolean(), ipv4: z.array(z.string()) }),
  ),
});
type WifiChange = z.infer<typeof changeSchema>;

const quote = (ssid: string) => JSON.stringify(ssid);

export function wifiSetter(system: System): Setter<readonly WifiNetwork[], WifiChange> {
  const manager = new NetworkManager(system);
  return {
    effect: "link",
    changeSchema,
    findObstacle: () => manager.findObstacle(),
    plan: (networks, passwords) => planChange(manager, networks, passwords),
    apply: (networks, change, passwords) => tryNetworks(manager, networks, change, passwords),
    findDifference: (networks, change) => findDifference(manager, networks, change),
    keep: (_, change) => keepNetworks(manager, change),
    async undo({ previous, profiles }) {
      for (const { uuid, isNew } of profiles) if (isNew) await manager.remove(uuid);
      // If the old network is down, NetworkManager joins it by itself when it returns.
      if (previous !== undefined && (await manager.findActive()) !== previous) await manager.activate(previous);
    },
    tend: (isLinked) => tendProfiles(manager, isLinked),
    recover: () => rejoin(manager),
  };
}

function describeNetwork({ ssid, hidden = false }: WifiNetwork, password: string | null | undefined) {
  return { ssid, isHidden: hidden, password: password ?? undefined };
}

async function planChange(
  manager: NetworkManager,
  networks: readonly WifiNetwork[],
  passwords: Passwords,
): Promise<WifiChange | undefined> {
  const own = await manager.listProfiles();
  const unclaimed = new Set(own);
  const matches = networks.map((network, index) => {
    const { ssid, password, isHidden } = describeNetwork(network, passwords[index]);
    const match = [...unclaimed].find(
      (each) => each.ssid === ssid && each.password === password && each.isHidden === isHidden,
    );
    if (match !== undefined) unclaimed.delete(match);
    return match;
  });
  const isSettled = (match: WifiProfile | undefined, rank: number) =>
    match?.rank === rank && (match.role === "proven" || (match.role === "spare" && networks[rank]?.upcoming === true));
  if (matches.every(isSettled) && [...unclaimed].every(({ role }) => role === "former")) return undefined;
  const previous = await manager.findActive();
  const seen = await manager.scan();
  const profiles: WifiChange["profiles"] = [];
  for (const [index, { ssid, hidden = false, upcoming = false }] of networks.entries()) {
    const match = matches[index];
    const isInRange = hidden || seen.some((each) => each.ssid === ssid);
    // A new password does not change the network, so a fixed address in it stays.
    const isCurrent = previous !== undefined && seen.some((each) => each.isActive && each.ssid === ssid);
    profiles.push({
      uuid: match?.uuid ?? randomUUID(),
      isNew: match === undefined,
      isTried: match?.role !== "proven" && !upcoming && isInRange,
      ipv4: isCurrent ? await manager.readIpv4(previous) : ["method=auto"],
    });
  }
  return { previous, profiles };
}

/** The preferred network comes last, so that the board stays on it for the trial. */
async function tryNetworks(
  manager: NetworkManager,
  networks: readonly WifiNetwork[],
  { profiles }: WifiChange,
  passwords: Passwords,
): Promise<void> {
  for (const [rank, { uuid, isNew, isTried, ipv4 }] of [...profiles.entries()].reverse()) {
    const network = networks[rank];
    if (network === undefined) continue;
    if (isNew) await manager.save({ uuid, role: "trial", rank, ipv4, ...describeNetwork(network, passwords[rank]) });
    const cause = isTried ? await manager.activate(uuid) : undefined;
    if (cause !== undefined)
      throw new Error(
        `it could not join ${quote(network.ssid)}: ${cause}; if the router gets these settings only later, add \`upcoming: true\``,
      );
  }
}

async function findDifference(
  manager: NetworkManager,
  networks: readonly WifiNetwork[],
  change: WifiChange | undefined,
): Promise<string | undefined> {
  const loaded = await manager.listLoaded();
  const own = (await manager.listProfiles()).filter(({ uuid }) => loaded.includes(uuid));
  const isFor = (profile: WifiProfile, rank: number) =>
    change === undefined ? profile.role !== "former" : profile.uuid === change.profiles[rank]?.uuid;
  const missing = networks.find(({ ssid }, rank) => !own.some((each) => each.ssid === ssid && isFor(each, rank)));
  if (missing !== undefined) return `NetworkManager lacks Bramble's profile for ${quote(missing.ssid)}`;
  const tried = change?.profiles.find(({ isTried }) => isTried);
  return tried === undefined || tried.uuid === (await manager.findActive())
    ? undefined
    : "it did not stay on the new Wi-Fi network";
}

async function keepNetworks(manager: NetworkManager, { previous, profiles }: WifiChange): Promise<void> {
  const own = await manager.listProfiles();
  for (const [rank, { uuid, isTried }] of profiles.entries()) {
    const profile = own.find((each) => each.uuid === uuid);
    const role: Role = isTried || profile?.role === "proven" ? "proven" : "spare";
    if (profile !== undefined) await manager.save({ ...profile, role, rank });
  }
  for (const profile of own.filter(({ uuid }) => !profiles.some((each) => each.uuid === uuid))) {
    // A spare has never carried the board.
    if (profile.role === "spare" && profile.uuid !== previous) await manager.remove(profile.uuid);
    else await manager.save({ ...profile, role: "former" });
  }
  // The trial of a fallback must not leave the board on it.
  const preferred = profiles.find(({ uuid, isTried }) => isTried || uuid === previous);
  if (preferred !== undefined && preferred.uuid !== (await manager.findActive()))
    await manager.activate(preferred.uuid);
}

async function tendProfiles(manager: NetworkManager, isLinked: boolean): Promise<string | undefined> {
  const own = await manager.listProfiles();
  if (own.every(({ role }) => role === "proven")) return undefined;
  const activeUuid = await manager.findActive();
  const active = own.find(({ uuid }) => uuid === activeUuid);
  const isProved = isLinked && (active?.role === "spare" || active?.role === "proven");
  if (isProved) {
    if (active.role === "spare") await manager.save({ ...active, role: "proven" });
    for (const { uuid, role } of own) if (role === "former") await manager.remove(uuid);
  }
  const spares = own.filter((each) => each.role === "spare" && !(isProved && each === active));
  const names = spares.map(({ ssid }) => quote(ssid)).join(", ");
  return names === ""
    ? undefined
    : `it keeps ${names} beside its present network, and has not been on it with these settings yet`;
}

/**
 * NetworkManager does not try a profile again by itself once its password was refused. Each activation by nmcli lifts that for
 * all profiles, so the owner's get another try too.
 */
async function rejoin(manager: NetworkManager): Promise<void> {
  const own = await manager.listProfiles();
  if (own.length === 0 || !(await manager.isIdle())) return;
  for (const { uuid } of own) if ((await manager.activate(uuid)) === undefined) return;
}
