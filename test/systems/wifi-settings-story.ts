/** The end of `wifi-story.ts`: an owner changes the board's Wi-Fi with a BoardSettings, and the router by hand. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { quote } from "shlex";
import { expect } from "vitest";
import { boardPaths } from "#test/lab/lab-names.ts";
import { eventually } from "./fleet.ts";
import { apply, expectServices, keepingPods, nextHost, voter } from "./wifi-checks.ts";
import type { WifiHome } from "./wifi-home.ts";
import {
  accessPointPath,
  accessPointSettings,
  wifiSystem as board,
  firstNetwork,
  type Network,
} from "./wifi-system.ts";

const wrong: Network = { ssid: "Home", password: "hushed and wrong" };
const renewed: Network = { ssid: "Home", password: String.raw` hushed; #2 \s "é" `, hasWpa3: true };
const barn: Network = { ssid: "Bärn: 2;4", password: "hushed in the barn" };
/** Each of these passwords has it, however it is escaped. */
const secretWord = "hushed";

const firstProfile = "netplan-wlan0-Home\n";
/** A power cut would cost the journal its last lines, which the last step searches. */
const saveJournal = "journalctl --sync";
const ownProfiles = "ls /etc/NetworkManager/system-connections";
const activeProfile = "nmcli --get-values GENERAL.CONNECTION device show wlan0";

export const wifiSettingsStory: Readonly<Record<string, (home: WifiHome) => Promise<void>>> = {
  "goes back from a wrong password": (home) =>
    keepingPods(home, async () => {
      await order(home, "wrong", wrong);
      await expectState(home, /GoneBack Refused .*the password was not accepted/);
      await expectFirstNetwork(home);
    }),

  async "goes back from a wrong password after a power cut in the trial"(home) {
    await home.onBoard(saveJournal);
    // Frozen, the board cannot end its trial before the power is cut.
    const freeze = `until pgrep --full '^nmcli .* up '; do sleep 0.1; done
      systemctl kill --kill-whom=main --signal=STOP bramble; ${ownProfiles}; ps -e -ww -o args`;
    const [inTrial] = await Promise.all([
      home.onBoard(freeze),
      home.onLaptop("rollout", "restart", "boardsettings/wifi"),
    ]);
    expect(inTrial).toMatch(/^bramble-.*\.nmconnection$/m);
    expect(inTrial).not.toContain(secretWord);
    await home.cutPower();
    await expectState(home, /GoneBack Interrupted it lost power/);
    await expectFirstNetwork(home);
  },

  "keeps an upcoming password, and returns when the router has the old one again after a slip": (home) =>
    keepingPods(home, async () => {
      await order(home, "renewed", renewed, { upcoming: true });
      await expectState(home, /Prepared/);
      await setRouter(home, { ssid: renewed.ssid, password: "a slip of the finger" });
      // From then on, NetworkManager would never try either password again.
      const failures = "journalctl --boot --unit NetworkManager --grep 'Activation: failed' --output cat";
      await eventually(() => home.onBoard(failures), "'bramble-Home-");
      await setRouter(home, firstNetwork);
      await eventually(() => home.onBoard(activeProfile), firstProfile);
      await expectServices(home, nextHost);
    }),

  "follows the router to the new password": (home) =>
    keepingPods(home, async () => {
      await setRouter(home, renewed);
      await expectState(home, /Applied/);
      expect(await home.onBoard(activeProfile)).toMatch(/^bramble-Home-/);
      await expectServices(home, nextHost);
    }),

  async "has the new password after a power cut"(home) {
    await home.onBoard(saveJournal);
    await home.cutPower();
    await eventually(() => home.onBoard(activeProfile), /^bramble-Home-/);
    await expectServices(home, nextHost);
  },

  "moves to another network after a trial, and only then forgets its former one": (home) =>
    keepingPods(home, async () => {
      await setRouter(home, renewed, barn);
      await eventually(() => home.onBoard("nmcli --get-values SSID device wifi list --rescan yes"), /^B.*rn/m);
      await order(home, "barn", barn);
      await expectState(home, /Applied/);
      await eventually(() => home.onLaptop("describe", "board", board.name), `Wi-Fi ${barn.ssid} (`);
      expect(await home.onBoard(ownProfiles)).toMatch(/^bramble-.*\n$/);
      await expectServices(home, nextHost);
    }),

  async "shows the passwords in no journal, process list or object but their Secrets"({ onBoard, fleet, lab }) {
    const journal = await onBoard("journalctl; ps -e -ww -o args");
    expect(journal).toContain("the new settings are undone");
    const voterLog = readFileSync(join(boardPaths(lab.record.name, voter.name).logs, "bramble.log"), "utf8");
    const kinds = (await fleet.kubectl("api-resources --verbs=list --output=name")).trim().split("\n");
    const objects = await fleet.kubectl(`get ${kinds.filter((kind) => kind !== "secrets")} --all-namespaces -o yaml`);
    expect(objects).toContain("kind: BoardSettings");
    for (const text of [journal, voterLog, objects]) {
      expect(text).not.toContain(secretWord);
      for (const { password } of [wrong, renewed, barn])
        expect(text).not.toContain(Buffer.from(password).toString("base64"));
    }
  },
};

/** Stores the password in a Secret of this name, and makes the network the only one of the board's settings. */
async function order(home: WifiHome, secretName: string, { ssid, password }: Network, options = {}): Promise<void> {
  await home.onLaptop(
    "create",
    "secret",
    "generic",
    "-n",
    "kube-system",
    secretName,
    `--from-literal=password=${password}`,
  );
  const spec = {
    nodeSelector: { matchLabels: { "kubernetes.io/hostname": board.name } },
    wifi: [{ ssid, secretName, ...options }],
  };
  await apply(
    home,
    JSON.stringify({ apiVersion: "bramble.io/v1", kind: "BoardSettings", metadata: { name: "wifi" }, spec }),
  );
}

/** `wanted` matches the board's state, reason and message for the latest spec. */
async function expectState({ lab }: WifiHome, wanted: RegExp): Promise<void> {
  const status = "{.metadata.generation} {.status.observedGeneration} {.status.boards[0]['state','reason','message']}";
  const ask = () => lab.kubectl(["get", "boardsettings", "wifi", "-o", `jsonpath=${status}`]);
  await eventually(ask, new RegExp(String.raw`^(\d+) \1 ${wanted.source}`));
}

async function expectFirstNetwork(home: WifiHome): Promise<void> {
  expect(await home.onBoard(`${activeProfile}; ${ownProfiles}`)).toBe(firstProfile);
  await expectServices(home, nextHost);
}

async function setRouter({ onRouter }: WifiHome, first: Network, second?: Network): Promise<void> {
  const settings = quote(accessPointSettings(first, second));
  await onRouter(
    `printf %s ${settings} >${accessPointPath} && sync ${accessPointPath} && systemctl restart router-radio`,
  );
}
