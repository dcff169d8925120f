/** What a BoardSettings sets, in words. Pure. */
import { formatCount } from "#dashboard/state/format-values.ts";
import type { PiInterfaces, Settings, WifiNetwork } from "../contract/settings.ts";

export const interfaceWords: Readonly<Record<keyof PiInterfaces, string>> = {
  i2c: "I2C",
  spi: "SPI",
  serial: "Serial port",
  oneWire: "1-Wire",
};
export const interfaceNames = Object.keys(interfaceWords) as readonly (keyof PiInterfaces)[];

/** Returns a label and a text for each kind of setting that is set. */
export function listSettingFacts(settings: Settings): (readonly [string, string])[] {
  const { timeZone, timeServers, wifi, sshKeys = [], interfaces = {}, config = {} } = settings;
  const switched = interfaceNames.filter((name) => interfaces[name] !== undefined);
  const facts: (readonly [string, readonly string[]])[] = [
    ["Time zone", timeZone === undefined ? [] : [timeZone]],
    ["Wi-Fi", wifi?.map(describeNetwork) ?? []],
    ["Time servers", timeServers?.length === 0 ? ["the system's own"] : (timeServers ?? [])],
    ["SSH keys", sshKeys.map(({ user, keys }) => `${formatCount(keys.length, "key")} for ${user}`)],
    ["Interfaces", switched.map((name) => `${interfaceWords[name]} ${interfaces[name] ? "on" : "off"}`)],
    ["Configuration", Object.entries(config).map(([key, value]) => `${key}: ${value}`)],
  ];
  return facts.flatMap(([label, texts]) => (texts.length === 0 ? [] : [[label, texts.join(", ")] as const]));
}

function describeNetwork({ ssid, open, hidden, upcoming }: WifiNetwork): string {
  const notes = [open && "open", hidden && "hidden", upcoming && "upcoming password"].filter(Boolean);
  return notes.length === 0 ? ssid : `${ssid} (${notes.join(", ")})`;
}

/** The leader's messages mark commands for a terminal. */
export function withoutBackticks(message: string): string {
  return message.replaceAll("`", "");
}
