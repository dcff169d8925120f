/** The settings that a fleet can give its boards, and their validation. None of them names a file. */
import { z } from "zod";
import { define, definitionPrefix, flag, int32, requiredText, text, textList } from "#api/meta/schema.ts";
import { isTimeZone } from "#api/rules/cron-job/time-zone.ts";
import { type Cause, duplicate, invalid, required, tooMany } from "#api/validation/cause.ts";
import { validateEach, validateText, validateUnique } from "#api/validation/checks.ts";
import { configKey, dnsSubdomain, type TextRule } from "#api/validation/names.ts";
import { isSsid, sshKeyPattern } from "#lib/host-settings.ts";
import { hasWholeKeyData } from "./ssh-key-data.ts";

const prefix = definitionPrefix.bramble;

/** The namespace of the Secrets with Wi-Fi passwords. */
export const passwordNamespace = "kube-system";
export const defaultPasswordKey = "password";

const networksMax = 8;
const timeServersMax = 8;
const usersMax = 16;
const keysMax = 64;
const sshKeyLengthMax = 4_096;

/**
 * The keys of a board's configuration that the fleet may set. The others name files, servers or the board itself, hold
 * passwords, or are the board's own say on remote access.
 */
const configSchema = define(
  `${prefix}.BoardConfig`,
  "Keys of the board's own config.yaml, with the same values. A change restarts Bramble there, but no pod.",
  {
    logLevel: text,
    history: int32,
    historyAge: text,
    telemetryInterval: text,
    metered: flag,
    homeAssistant: flag,
    ingressHttpPort: int32,
    ingressHttpsPort: int32,
    evictionHard: text,
    imageGcHighThreshold: int32,
    imageGcLowThreshold: int32,
    systemReserved: text,
    containerLogMaxSize: text,
    keptLogsMaxSize: text,
    keptLogsMaxAge: text,
  },
);
export type BoardConfig = z.infer<typeof configSchema>;

const networkSchema = define(
  `${prefix}.WifiNetwork`,
  "A Wi-Fi network with WPA2, or an open one.",
  { ssid: requiredText, secretName: text, secretKey: text, open: flag, hidden: flag, upcoming: flag },
  {
    ssid: "The network's name.",
    secretName: `A Secret in ${passwordNamespace} with the password.`,
    secretKey: `The password's key in that Secret; \`${defaultPasswordKey}\` by default.`,
    open: "The network has no password.",
    hidden: "The network does not announce its name.",
    upcoming: "The router gets this password later. Boards keep it untried, and use it once the old one fails.",
  },
);
export type WifiNetwork = z.infer<typeof networkSchema>;

const userKeysSchema = define(
  `${prefix}.UserSshKeys`,
  "The SSH keys that the fleet gives one user. Keys that Bramble has not added stay.",
  { user: requiredText, keys: z.array(z.string()).default([]) },
  { user: "A user that exists on the board.", keys: "Lines of `.pub` files. An empty list removes Bramble's keys." },
);
export type UserSshKeys = z.infer<typeof userKeysSchema>;

const interfacesSchema = define(
  `${prefix}.PiInterfaces`,
  "Switches interfaces of a Raspberry Pi on or off. A change reboots the board once.",
  { i2c: flag, spi: flag, serial: flag, oneWire: flag },
  { serial: "The UART on pins 8 and 10.", oneWire: "1-Wire on GPIO 4." },
);
export type PiInterfaces = z.infer<typeof interfacesSchema>;

export const settingsSchema = z.object({
  timeZone: text,
  timeServers: textList,
  sshKeys: z.array(userKeysSchema).optional(),
  wifi: z.array(networkSchema).optional(),
  config: configSchema.optional(),
  interfaces: interfacesSchema.optional(),
});
export type Settings = z.infer<typeof settingsSchema>;
export type SettingsField = keyof Settings;

/** Returns the settings of a spec, without its selector and the like. */
export function pickSettings({ timeZone, timeServers, sshKeys, wifi, config, interfaces }: Settings): Settings {
  return { timeZone, timeServers, sshKeys, wifi, config, interfaces };
}

/** The settings by the names under which two objects can disagree, such as `config.metered`. */
export function listSettings({ config, interfaces, sshKeys = [], ...others }: Settings): ReadonlyMap<string, unknown> {
  const entries: (readonly [string, unknown])[] = [
    ["timeZone", others.timeZone],
    ["timeServers", others.timeServers],
    ["wifi", others.wifi],
    ...sshKeys.map(({ user, keys }) => [`sshKeys of ${user}`, keys.map((key) => key.trim()).sort()] as const),
    ...Object.entries(config ?? {}).map(([key, value]) => [`config.${key}`, value] as const),
    ...Object.entries(interfaces ?? {}).map(([key, value]) => [`interfaces.${key}`, value] as const),
  ];
  return new Map(entries.filter(([, value]) => value !== undefined));
}

export function listSecretNames({ wifi = [] }: Settings): string[] {
  return [...new Set(wifi.flatMap(({ secretName }) => secretName ?? []))];
}

/** Whether a change of these settings can interrupt a board's link. */
export function mayInterruptLink({ wifi, config, interfaces }: Settings): boolean {
  return (wifi ?? config ?? interfaces) !== undefined;
}

export function hasControlCharacter(value: string): boolean {
  return /[\p{Cc}\p{Cs}\u2028\u2029]/u.test(value);
}

const oneLine: TextRule = (value) =>
  hasControlCharacter(value) ? "must not contain a line break or another control character" : undefined;

const timeZone: TextRule = (value) => (isTimeZone(value) ? undefined : "must be a zone such as Europe/Berlin");

const timeServer: TextRule = (value) =>
  /^[\da-z:][\da-z.:-]{0,252}$/i.test(value) ? undefined : "must be a host name or an IP address";

const userName: TextRule = (value) =>
  /^[a-z_][\w.-]{0,31}$/i.test(value) ? undefined : "must be the name of a user, such as pi";

const sshKey: TextRule = (value) => {
  if (value.length > sshKeyLengthMax || !sshKeyPattern.test(value) || hasControlCharacter(value))
    return "must be one line of a .pub file, without options";
  return hasWholeKeyData(value) ? undefined : "is cut off or damaged: copy the whole line of the .pub file again";
};

const ssid: TextRule = (value) => oneLine(value) ?? (isSsid(value) ? undefined : "must be 1 to 32 bytes");

/** `path` is that of the object with the settings. The values of `config` are checked by the board's own schema, too. */
export function validateSettings(settings: Settings, path: string): Cause[] {
  const { timeServers = [], sshKeys = [], wifi, config = {} } = settings;
  return [
    ...validateText(settings.timeZone, timeZone, `${path}.timeZone`),
    ...validateList(timeServers, timeServersMax, `${path}.timeServers`, (each, at) =>
      validateText(each, timeServer, at),
    ),
    ...validateList(sshKeys, usersMax, `${path}.sshKeys`, validateUserKeys),
    ...validateUnique(
      sshKeys.map(({ user }) => user),
      (index) => `${path}.sshKeys[${index}].user`,
    ),
    ...(wifi === undefined ? [] : validateNetworks(wifi, `${path}.wifi`)),
    ...Object.entries(config).flatMap(([key, value]) => validateText(String(value), oneLine, `${path}.config.${key}`)),
  ];
}

function validateList<Item>(
  items: readonly Item[],
  countMax: number,
  path: string,
  validate: (item: Item, path: string) => Cause[],
): Cause[] {
  return items.length > countMax ? [tooMany(path, items.length, countMax)] : validateEach(items, path, validate);
}

function validateUserKeys({ user, keys }: UserSshKeys, path: string): Cause[] {
  // The cause does not repeat the value, which may be a private key.
  const validateKey = (key: string, at: string) => {
    const fault = sshKey(key.trim());
    return fault === undefined ? [] : [invalid(at, `${key.trim().slice(0, 20)}…`, fault)];
  };
  return [...validateText(user, userName, `${path}.user`), ...validateList(keys, keysMax, `${path}.keys`, validateKey)];
}

function validateNetworks(networks: readonly WifiNetwork[], path: string): Cause[] {
  if (networks.length === 0) return [required(path, "name a network, or remove the field to leave Wi-Fi as it is")];
  const identify = (each: WifiNetwork) => [each.ssid, each.secretName, each.secretKey ?? defaultPasswordKey].join("\n");
  return validateList(networks, networksMax, path, (network, at) => [
    ...validateText(network.ssid, ssid, `${at}.ssid`),
    ...validateText(network.secretName, dnsSubdomain, `${at}.secretName`),
    ...validateText(network.secretKey, configKey, `${at}.secretKey`),
    ...validateProtection(network, at),
    ...(networks.find((other) => identify(other) === identify(network)) === network
      ? []
      : [duplicate(`${at}.ssid`, network.ssid)]),
  ]);
}

function validateProtection({ secretName, open = false }: WifiNetwork, path: string): Cause[] {
  if (secretName !== undefined) return open ? [invalid(`${path}.open`, open, "an open network has no Secret")] : [];
  return open ? [] : [required(`${path}.secretName`, "or `open: true`, for a network without a password")];
}
