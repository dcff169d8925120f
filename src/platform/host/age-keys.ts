/** Reads the age keys of this computer, from the places where `sops` looks for them. */
import { execSync } from "node:child_process";
import * as fs from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { env, platform } from "node:process";
import type { AgeKeys } from "#api-machinery/sops/data-key.ts";
import { messageOf } from "#lib/errors.ts";
import { readUserFile } from "#lib/read-user-file.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";

/** A place that cannot be read is named in the message only if no other place has a key that fits. */
export function readAgeKeys(): AgeKeys {
  const { SOPS_AGE_KEY: key, SOPS_AGE_KEY_FILE: file, SOPS_AGE_KEY_CMD: command } = env;
  const usual = join(findConfigFolder(), "sops", "age", "keys.txt");
  const texts = new Map<string, string>();
  if (key) texts.set("SOPS_AGE_KEY", key);
  for (const path of [...(file ? [file] : []), ...(fs.existsSync(usual) ? [usual] : [])]) {
    try {
      texts.set(path, textOfBytes(readUserFile(fs, path)));
    } catch (thrown) {
      texts.set(`${path} (${messageOf(thrown)})`, "");
    }
  }
  if (command) texts.set("the output of SOPS_AGE_KEY_CMD", runKeyCommand(command));
  return { texts, remedy: `put its private key into ${usual}, or name the key's file in SOPS_AGE_KEY_FILE` };
}

function runKeyCommand(command: string): string {
  try {
    return execSync(command, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
  } catch {
    // The command has printed its own error.
    return "";
  }
}

function findConfigFolder(): string {
  if (platform === "win32") return env["APPDATA"] ?? "";
  const usual = platform === "darwin" ? "Library/Application Support" : ".config";
  return env["XDG_CONFIG_HOME"] || join(homedir(), usual);
}
