/** The values of the form for a BoardSettings, and how a stored object fills them. Pure. */
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import type { BoardSettings } from "../contract/board-settings.ts";
import type { BoardConfig, PiInterfaces, UserSshKeys, WifiNetwork } from "../contract/settings.ts";

/** Empty leaves the boards as they are. */
export type Switch = "" | "on" | "off";

export interface NetworkRow {
  readonly ssid: string;
  /** Empty keeps the stored password. */
  readonly password: string;
  /** Names the Secret for `password`, so that a repeated submit writes the same one. */
  readonly passwordId?: string;
  readonly open: boolean;
  readonly hidden: boolean;
  readonly upcoming: boolean;
  /** Keeps the fields that the form does not have. */
  readonly stored?: WifiNetwork;
}

export interface KeysRow {
  readonly user: string;
  /** One key a line. */
  readonly keys: string;
  readonly stored?: UserSshKeys;
}

export type ConfigKey = Exclude<keyof BoardConfig, "metered">;

export interface ConfigRow {
  readonly key: ConfigKey;
  readonly value: string;
}

export interface SettingsForm extends Readonly<Record<keyof PiInterfaces, Switch>> {
  readonly name: string;
  readonly selector: string;
  readonly policy: string;
  readonly timeZone: string;
  readonly timeServers: string;
  readonly wifi: readonly NetworkRow[];
  readonly sshKeys: readonly KeysRow[];
  readonly metered: Switch;
  readonly config: readonly ConfigRow[];
}

/** An example for each key, which also gives the type of its value. */
export const configExamples: { readonly [Key in ConfigKey]-?: NonNullable<BoardConfig[Key]> } = {
  logLevel: "debug",
  history: 5000,
  historyAge: "1h",
  telemetryInterval: "30s",
  homeAssistant: true,
  ingressHttpPort: 80,
  ingressHttpsPort: 443,
  evictionHard: "memory.available<100Mi",
  imageGcHighThreshold: 85,
  imageGcLowThreshold: 80,
  systemReserved: "memory=100Mi",
  containerLogMaxSize: "5M",
  keptLogsMaxSize: "100M",
  keptLogsMaxAge: "7d",
};
export const configKeys = Object.keys(configExamples) as readonly ConfigKey[];

export const emptyNetwork: NetworkRow = { ssid: "", password: "", open: false, hidden: false, upcoming: false };

export function fillForm(settings: BoardSettings | undefined): SettingsForm {
  const {
    nodeSelector,
    timeZone = "",
    timeServers = [],
    wifi = [],
    sshKeys = [],
    interfaces = {},
    config = {},
  } = settings?.spec ?? {};
  const selector = labelSelectorText(nodeSelector);
  return {
    name: settings?.metadata.name ?? "",
    selector: selector === "<none>" ? "" : selector,
    policy: (settings && rolloutPolicyName(settings)) ?? gradualPolicyName,
    timeZone,
    timeServers: timeServers.join(", "),
    wifi: wifi.map(toNetworkRow),
    sshKeys: sshKeys.map((stored) => ({ user: stored.user, keys: stored.keys.join("\n"), stored })),
    i2c: toSwitch(interfaces.i2c),
    spi: toSwitch(interfaces.spi),
    serial: toSwitch(interfaces.serial),
    oneWire: toSwitch(interfaces.oneWire),
    metered: toSwitch(config.metered),
    config: configKeys.flatMap((key) => (config[key] === undefined ? [] : { key, value: String(config[key]) })),
  };
}

function toNetworkRow(stored: WifiNetwork): NetworkRow {
  const { ssid, open = false, hidden = false, upcoming = false } = stored;
  return { ssid, password: "", open, hidden, upcoming, stored };
}

function toSwitch(isOn: boolean | undefined): Switch {
  return isOn === undefined ? "" : isOn ? "on" : "off";
}
