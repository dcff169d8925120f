/**
 * A system like Raspberry Pi OS Lite, whose only link is a simulated radio. Simulated radios hear each other only within one
 * kernel, so the machine also plays the access point: its second radio and its cable are in the network namespace `router`.
 * The variable `LAN`, from the kernel's command line, has the first three parts of the LAN's addresses.
 */
import { boardTools, idleUnits, plain, type System } from "./systems.ts";

export interface Network {
  readonly ssid: string;
  readonly password: string;
  /** Whether it offers WPA3 beside WPA2, as newer routers do. */
  readonly hasWpa3?: boolean;
}

const host = 53;
/** The last part of the router's address. */
export const routerHost = 200;
export const firstNetwork: Network = { ssid: "Home", password: "first password" };
/** Only the router's resolver knows this name. */
export const routerName = "router.home.arpa";
export const accessPointPath = "/etc/router/hostapd.conf";
export const leasePath = "/etc/router/lease";

const routerAddress = `\${LAN}.${routerHost}`;
const leasedAddress = `\${LAN}.\${HOST}`;

const networkSettings = ({ ssid, password, hasWpa3 }: Network) => `bridge=lan
ssid=${ssid}
wpa=2
wpa_key_mgmt=${hasWpa3 === true ? "WPA-PSK SAE\nieee80211w=1" : "WPA-PSK"}
rsn_pairwise=CCMP
wpa_passphrase=${password}
`;

export function accessPointSettings(first: Network, second?: Network): string {
  const other = second === undefined ? "" : `bss=second\nbssid=02:00:00:00:02:00\n${networkSettings(second)}`;
  return `interface=wlan1\nchannel=1\nhw_mode=g\n${networkSettings(first)}${other}`;
}

const layRouter = `set -e
modprobe mac80211_hwsim radios=2
until [ -e /sys/class/net/en* ]; do sleep 1; done
udevadm settle
cable=$(basename /sys/class/net/en*)
ip netns add router
iw phy phy1 set netns name router
ip link set "$cable" netns router
ip -netns router -batch - <<END
link set lo up
link add lan up address 02:b0:00:00:fd:02 type bridge
link set $cable master lan up
address add ${routerAddress}/24 dev lan
END
`;

const inRouter = (command: string) => `[Unit]
Requires=router.service
After=router.service
[Service]
ExecStart=nsenter --net=/run/netns/router ${command}
`;

/** The router has one address to give, for the shortest time that dnsmasq allows. */
const dnsmasqOptions =
  "--keep-in-foreground --no-resolv --no-hosts --no-ping --dhcp-authoritative --leasefile-ro --pid-file " +
  `--host-record=${routerName},${routerAddress} --dhcp-range=${leasedAddress},${leasedAddress},2m`;

const router = {
  "etc/router/lay.sh": layRouter,
  [accessPointPath.slice(1)]: accessPointSettings(firstNetwork),
  [leasePath.slice(1)]: `HOST=${host}\n`,
  "etc/systemd/system/router.service": `[Unit]
Before=NetworkManager.service wpa_supplicant.service avahi-daemon.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh /etc/router/lay.sh
`,
  "etc/systemd/system/router-radio.service": inRouter(`hostapd ${accessPointPath}`),
  "etc/systemd/system/router-leases.service": `${inRouter(`dnsmasq ${dnsmasqOptions}`)}EnvironmentFile=${leasePath}\n`,
  // The tests' way in, which works while the Wi-Fi does not.
  "etc/systemd/system/router-login.service": `${inRouter("/usr/sbin/sshd -D -o PidFile=none")}RuntimeDirectory=sshd\n`,
  "etc/systemd/system/multi-user.target.d/router.conf":
    "[Unit]\nWants=router-radio.service router-leases.service router-login.service\n",
};

/** As on Raspberry Pi OS, where cloud-init writes this file, netplan makes NetworkManager's profile anew at each boot. */
const netplan = `network:
  version: 2
  renderer: NetworkManager
  wifis:
    wlan0:
      dhcp4: true
      access-points:
        "${firstNetwork.ssid}": {password: "${firstNetwork.password}"}
`;

const piPackages = "network-manager netplan-generator wpasupplicant iw avahi-daemon systemd-zram-generator mount";

/** Bramble's tools are installed beforehand, to save time. The engine is left to `boards add`. */
export const wifiSystem: System = {
  ...plain,
  name: "debian-13-wifi",
  suite: "trixie",
  host,
  engine: "podman",
  packages: [...piPackages.split(" "), "hostapd", "dnsmasq-base", ...boardTools],
  files: {
    ...idleUnits,
    ...router,
    "etc/netplan/50-cloud-init.yaml": netplan,
    "etc/resolv.conf": "",
    "etc/systemd/system/hostapd.service": "",
    "etc/systemd/system/systemd-networkd.service": "",
    "etc/systemd/system/systemd-networkd.socket": "",
    "etc/systemd/system/systemd-networkd-wait-online.service": "",
  },
};
