import { spawn } from "node:child_process";
import { once } from "node:events";
import { UsageError } from "#lib/errors.ts";

/** Opens a file in the editor that kubectl would use, and waits until it ends. Throws `UsageError` if it fails. */
export async function runEditor(path: string): Promise<void> {
  const isWindows = process.platform === "win32";
  const editor = process.env["KUBE_EDITOR"] || process.env["EDITOR"] || (isWindows ? "notepad" : "vi");
  // The variable may have options, as in `code --wait`, so a shell reads it. The path stays one word.
  const child = isWindows
    ? spawn(`${editor} "${path}"`, { stdio: "inherit", shell: true })
    : spawn("/bin/sh", ["-c", `${editor} "$1"`, "sh", path], { stdio: "inherit" });
  const [code] = await once(child, "exit");
  if (code !== 0)
    throw new UsageError(`the editor \`${editor}\` has failed, so nothing was changed: name another one in EDITOR`);
}
