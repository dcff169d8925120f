/** The first call of ssh, with programs that hang as Windows' ssh is reported to. `boards-add.install.test.ts` has the real one. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { openSshShell } from "./ssh-shell.ts";

/** `settings` is what the program does for `ssh -G`. Its connection fails, and gives its arguments as the reason. */
function connect(settings: string | undefined): Promise<unknown> {
  const folder = mkdtempSync(join(tmpdir(), "bramble-ssh-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  const script = `#!/bin/sh\nif [ "$1" = -G ]; then ${settings}; else echo "$*" >&2; exit 255; fi\n`;
  if (settings !== undefined) writeFileSync(join(folder, "ssh"), script, { mode: 0o755 });
  vi.stubEnv("PATH", folder);
  const { signal } = new AbortController();
  return openSshShell({ destination: "pi@shed", isInteractive: false, signal, sudoPassword: async () => "" });
}

it("reads the settings of an ssh that waits for the end of its input", async () => {
  await expect(connect("read -r line; echo connecttimeout 7")).rejects.toThrow(
    "ClearAllForwardings=yes -o ServerAliveInterval=15",
  );
});

it("connects with its own timeouts if the settings never come", { timeout: 30_000 }, async () => {
  await expect(connect("exec /bin/sleep 60")).rejects.toThrow("ConnectTimeout=20 -o ServerAliveInterval=15");
});

it("says that ssh is missing", async () => {
  await expect(connect(undefined)).rejects.toThrow("this machine has no ssh");
});
