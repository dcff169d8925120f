/** With answers of nmcli 1.52. `test/systems/wifi-settings-story.ts` has the real NetworkManager. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { CommandError, type RunCommand } from "#platform/host/run-command.ts";
import type { WifiNetwork } from "../contract/settings.ts";
import { wifiSetter } from "./wifi-setter.ts";

const owners = "fc732fd7-0acd-38cf-870a-42e563404163";
const home: WifiNetwork = { ssid: "Home", secretName: "home" };
const password = "straw berry";

let root = "";
let commands: string[] = [];
/** The state of the owner's profile; undefined while the radio is idle. */
let state: "activated" | "activating" | undefined;
let refusal: string | undefined;

const directory = () => join(root, "etc/NetworkManager/system-connections");
const activations = () => commands.flatMap((command) => / up uuid (.*)/.exec(command)?.[1] ?? []);

const run: RunCommand = async (words) => {
  const command = words.join(" ");
  commands.push(command);
  if (command.includes(" up ") && refusal !== undefined && !command.endsWith(owners))
    throw new CommandError(words, 4, `Error: Connection activation failed: ${refusal}\n`);
  if (command.includes("wifi list")) return "486F6D65:yes\n";
  if (!command.endsWith("--active") || state === undefined) return "";
  return command.includes("UUID") ? `${owners}:802-11-wireless:${state}\n` : "802-11-wireless\n";
};

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "bramble-wifi-"));
  mkdirSync(directory(), { recursive: true });
  commands = [];
  state = "activated";
  refusal = undefined;
});

afterEach(() => rmSync(root, { recursive: true }));

async function plan(network: WifiNetwork) {
  const setter = wifiSetter({ root, run });
  const change = await setter.plan([network], [password]);
  if (change === undefined) throw new Error("nothing is planned");
  return { setter, change, apply: () => setter.apply([network], change, [password]) };
}

it.each([
  ["WPA2", "Secrets were required, but not provided"],
  ["WPA3", "The Wi-Fi network could not be found"],
])("blames the password for a refusal with %s, and goes back to the owner's profile", async (_, text) => {
  refusal = text;
  const { setter, change, apply } = await plan(home);
  await expect(apply()).rejects.toThrow('it could not join "Home": the password was not accepted');
  state = undefined;
  await setter.undo(change);
  expect([activations().at(-1), readdirSync(directory())]).toEqual([owners, []]);
  expect(JSON.stringify([commands, change])).not.toContain(password);
});

it("tries an upcoming password only when NetworkManager has given up", async () => {
  const upcoming = { ...home, upcoming: true };
  const { setter, change, apply } = await plan(upcoming);
  await apply();
  await setter.keep?.([upcoming], change);
  expect(await setter.plan([upcoming], [password])).toBeUndefined();
  await setter.recover?.();
  state = "activating";
  await setter.recover?.();
  expect(activations()).toEqual([]);
  state = undefined;
  await setter.recover?.();
  expect(activations()).toEqual([change.profiles[0]?.uuid]);
});
