/** The files of a small Debian system in a folder that is removed with the test. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";

export function temporarySystem() {
  const root = mkdtempSync(join(tmpdir(), "bramble-settings-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, content: string | Uint8Array) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  };
  write("usr/share/zoneinfo/Asia/Tokyo", "");
  write("run/systemd/system/.keep", "");
  write("home/pi/.profile", "");
  write("etc/passwd", `pi:x:${process.getuid?.()}:${process.getgid?.()}::/home/pi:/bin/sh\n`);
  symlinkSync("/usr/share/zoneinfo/Etc/UTC", join(root, "etc/localtime"));
  return { root, write, read: (path: string) => readFileSync(join(root, path), "utf8") };
}
