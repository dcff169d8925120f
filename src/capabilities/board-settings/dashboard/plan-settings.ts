/** Turns the form for a BoardSettings into changes of objects. Only what the user has edited changes. Pure. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { toLabelSelector } from "#api/selectors/to-label-selector.ts";
import { dnsLabel } from "#api/validation/names.ts";
import { applyMergePatch } from "#api-machinery/patch/merge-patch.ts";
import { policyAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { readTimeZone } from "#dashboard/state/read-time-zone.ts";
import { FieldError, UsageError } from "#lib/errors.ts";
import { isSsid, isWifiPassword, sshKeyPattern } from "#lib/host-settings.ts";
import { sameJson } from "#lib/same-json.ts";
import type { WifiNetwork } from "../contract/settings.ts";
import {
  type ConfigRow,
  configExamples,
  type KeysRow,
  type NetworkRow,
  type SettingsForm,
  type Switch,
} from "./form-values.ts";
import { buildSecret, nameSecret } from "./password-secrets.ts";
import { interfaceNames } from "./settings-facts.ts";

const kind = { apiVersion: "bramble.io/v1", kind: "BoardSettings" };

/**
 * `opened` has the form's first values, and no name for new settings. The Secrets come first, so that the settings never
 * name a missing one. Throws `UsageError` for incomplete or wrong input.
 */
export function planSettings(form: SettingsForm, opened: SettingsForm): readonly PlannedChange[] {
  const name = form.name.trim();
  if (dnsLabel(name) !== undefined)
    throw new FieldError("name", "Enter a name of small letters, digits and dashes, such as shops.");
  const spec = buildSpecPatch(name, form, opened);
  const policy = form.policy === gradualPolicyName ? null : form.policy;
  const patch = {
    spec,
    ...(form.policy !== opened.policy && { metadata: { annotations: { [policyAnnotation]: policy } } }),
  };
  // A new selector replaces the old one, instead of being merged into it.
  const reset = "nodeSelector" in spec ? { spec: { nodeSelector: null } } : {};
  const change = (current: PlainObject) => applyMergePatch(applyMergePatch(current, reset), patch);
  const secrets = form.wifi
    .filter(({ password, open }) => password !== "" && !open)
    .map(
      ({ password, passwordId = "" }): PlannedChange => ({
        type: "put",
        object: buildSecret(nameSecret(name, passwordId), password),
      }),
    );
  if (opened.name !== "") return [...secrets, { type: "update", target: { ...kind, name }, change }];
  if (Object.keys(spec).every((field) => field === "nodeSelector")) throw new UsageError("Enter at least one setting.");
  return [...secrets, { type: "create", object: change({ ...kind, metadata: { name } }) }];
}

/** A merge patch, in which `null` removes a field. */
function buildSpecPatch(name: string, form: SettingsForm, opened: SettingsForm): Record<string, unknown> {
  const isEdited = (field: keyof SettingsForm) => !sameJson(form[field], opened[field]);
  const interfaces = Object.fromEntries(interfaceNames.filter(isEdited).map((each) => [each, readSwitch(form[each])]));
  const config = {
    ...(isEdited("metered") && { metered: readSwitch(form.metered) }),
    ...buildConfigPatch(form.config, opened.config),
  };
  return {
    ...(isEdited("selector") && { nodeSelector: readSelector(form.selector) }),
    ...(isEdited("timeZone") && { timeZone: readTimeZone(form.timeZone) ?? null }),
    ...(isEdited("timeServers") && {
      timeServers: form.timeServers.match(/[^\s,;]+/g) ?? (opened.timeServers ? [] : null),
    }),
    ...(isEdited("wifi") && { wifi: orNull(form.wifi.map((row, index) => readNetwork(name, row, index))) }),
    ...(isEdited("sshKeys") && { sshKeys: orNull(form.sshKeys.map(readKeys)) }),
    ...(Object.keys(interfaces).length > 0 && { interfaces }),
    ...(Object.keys(config).length > 0 && { config }),
  };
}

function orNull<Item>(items: readonly Item[]): readonly Item[] | null {
  return items.length === 0 ? null : items;
}

function readSwitch(value: Switch): boolean | null {
  return value === "" ? null : value === "on";
}

function readSelector(text: string): object | null {
  const parsed = parseLabelSelector(text);
  if (parsed.ok && parsed.requirements.length === 0) return null;
  const selector = parsed.ok ? toLabelSelector(parsed.requirements) : undefined;
  if (selector !== undefined) return selector;
  throw new FieldError("selector", "Write labels as role=till, with commas between them.");
}

/** A network's name and password may begin and end with spaces. */
function readNetwork(settings: string, row: NetworkRow, index: number): WifiNetwork {
  const { ssid, password, passwordId = "", open, hidden, upcoming } = row;
  if (!isSsid(ssid)) throw new FieldError(`wifi.${index}.ssid`, "Enter the network's name, of at most 32 bytes.");
  const { secretName, secretKey, open: _open, hidden: _hidden, upcoming: _upcoming, ...kept } = row.stored ?? {};
  const network = { ...kept, ssid, ...(hidden && { hidden }), ...(upcoming && { upcoming }) };
  if (open) return { ...network, open };
  if (password === "" && secretName !== undefined) return { ...network, secretName, ...(secretKey && { secretKey }) };
  if (!isWifiPassword(password))
    throw new FieldError(`wifi.${index}.password`, "Enter the network's password: 8 to 63 characters.");
  return { ...network, secretName: nameSecret(settings, passwordId) };
}

/** A wrong line may be a private key, so it is neither sent nor repeated. */
function readKeys(row: KeysRow, index: number): object {
  const user = row.user.trim();
  if (user === "") throw new FieldError(`sshKeys.${index}.user`, "Enter the user who gets the keys, such as pi.");
  const keys = row.keys.split("\n").flatMap((line) => line.trim() || []);
  if (!keys.every((key) => sshKeyPattern.test(key)))
    throw new FieldError(
      `sshKeys.${index}.keys`,
      "Paste public keys, one on each line, as they are in files that end with .pub.",
    );
  return { ...row.stored, user, keys };
}

function buildConfigPatch(rows: readonly ConfigRow[], opened: readonly ConfigRow[]): object {
  const removed = opened.filter(({ key }) => !rows.some((row) => row.key === key)).map(({ key }) => [key, null]);
  const changed = rows.flatMap((row, index) => {
    if (rows.findIndex(({ key }) => key === row.key) < index)
      throw new FieldError(`config.${index}.key`, `${row.key} is listed twice. Remove one of them.`);
    return opened.some((before) => sameJson(before, row)) ? [] : [[row.key, readConfigValue(row, index)]];
  });
  return Object.fromEntries([...removed, ...changed]);
}

function readConfigValue({ key, value }: ConfigRow, index: number): string | number | boolean {
  const text = value.trim();
  const example = configExamples[key];
  if (typeof example === "string" && text !== "") return text;
  if (typeof example === "number" && /^\d{1,9}$/.test(text)) return Number(text);
  if (typeof example === "boolean" && /^(true|false)$/i.test(text)) return text.toLowerCase() === "true";
  throw new FieldError(`config.${index}.value`, `Enter a value for ${key}, such as ${example}.`);
}
