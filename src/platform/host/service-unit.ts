import { existsSync } from "node:fs";
import { join } from "node:path";

/** Where the package and `install.sh` put units. */
const unitDirectories = ["etc/systemd/system", "usr/lib/systemd/system", "lib/systemd/system"];

/** Whether the machine with the root directory `root` runs systemd and has `bramble.service`. */
export function hasServiceUnit(root: string): boolean {
  return (
    existsSync(join(root, "run/systemd/system")) &&
    unitDirectories.some((directory) => existsSync(join(root, directory, "bramble.service")))
  );
}
