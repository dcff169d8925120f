/** What happens to a board on Wi-Fi, step by step. Each step builds on those before it. */
import { expect } from "vitest";
import { eventually } from "./fleet.ts";
import { lanService, web } from "./manifests.ts";
import { expectOwnSignals } from "./story.ts";
import {
  apply,
  expectLanService,
  expectNoFault,
  expectServices,
  inPodOn,
  keepingPods,
  nextHost,
  serviceHost,
  voter,
} from "./wifi-checks.ts";
import type { WifiHome } from "./wifi-home.ts";
import { wifiSettingsStory } from "./wifi-settings-story.ts";
import { wifiSystem as board, leasePath, routerHost, routerName } from "./wifi-system.ts";

export const wifiStory: Readonly<Record<string, (home: WifiHome) => Promise<void>>> = {
  async "boots with 512 MB, zram and Avahi, and has only its Wi-Fi"({ onBoard, addressOf }) {
    await eventually(() => onBoard("systemctl is-system-running --wait"), "running");
    expect(await onBoard("free -m")).toMatch(/^Mem: +4\d\d /m);
    expect(await onBoard("cat /proc/swaps")).toContain("/dev/zram0");
    await onBoard("systemctl is-active avahi-daemon");
    const addresses = await eventually(() => onBoard("ip -4 -brief address"), addressOf(board.host));
    expect(addresses).toMatch(/^lo .*\nwlan0 .*\n$/);
  },

  async "is installed by boards add, with Podman"({ onLaptop, onBoard, addressOf, release, fleet }) {
    console.log(await onLaptop("boards", "add", `root@${addressOf(board.host)}`, "--release", release));
    await eventually(() => fleet.kubectl(`get node ${board.name} --output wide`), / Ready .*podman/);
    await eventually(() => onBoard("sysctl --values net.netfilter.nf_conntrack_max"), /^65536$/m);
  },

  async "runs a pod that reaches Services, and the router's names"(home) {
    await home.onBoard("podman load --input /release/hello.tar");
    await apply(home, `${web(board)}---\n${web(voter)}`);
    await expectServices(home, board.host);
    await eventually(() => inPodOn(home, board, `nslookup -type=a ${routerName}.`), home.addressOf(routerHost));
  },

  async "keeps NetworkManager away from its links, and has no fault to report"({ onBoard }) {
    const devices = await onBoard("nmcli --terse --fields DEVICE,STATE device");
    expect(devices).toMatch(/^bramble0:unmanaged$/m);
    expect(devices).toMatch(/^pod\w+:unmanaged$/m);
    expect(devices.match(/^.*(?=:connect)/gm)?.toSorted()).toEqual(["lo", "wlan0"]);
    await expectNoFault(onBoard);
  },

  "lets a pod without new privileges signal its own processes": ({ fleet }) => expectOwnSignals(fleet, board),

  async "reports its network and its signal"({ onLaptop }) {
    await eventually(() => onLaptop("describe", "board", board.name), /Link: +Wi-Fi Home \(-\d+ dBm\)/);
  },

  async "answers for a Service's address, with a promiscuous radio"(home) {
    await apply(home, lanService(board, home.addressOf(serviceHost)));
    await expectLanService(home);
  },

  "returns after a restart of the access point": (home) =>
    keepingPods(home, async () => {
      await home.onRouter("systemctl stop router-radio");
      await eventually(() => home.fleet.kubectl(`get node ${board.name}`), "NotReady");
      await eventually(() => home.onBoard("ip -4 address show wlan0"), /^$/);
      await home.onRouter("systemctl start router-radio");
      await expectServices(home, board.host);
      await expectLanService(home);
    }),

  "follows its lease to another address": (home) =>
    keepingPods(home, async () => {
      await home.onRouter(`echo HOST=${nextHost} >${leasePath} && sync && systemctl restart router-leases`);
      await eventually(() => home.fleet.kubectl(`get node ${board.name} --output wide`), home.addressOf(nextHost));
      await expectServices(home, nextHost);
      await expectLanService(home);
    }),

  async "leaves its radio as it was when the Service is deleted"({ fleet, onBoard }) {
    await fleet.kubectl("delete service lan");
    await eventually(() => onBoard("ip -brief link show wlan0"), /^(?!.*PROMISC)wlan0 /);
  },

  ...wifiSettingsStory,
};
